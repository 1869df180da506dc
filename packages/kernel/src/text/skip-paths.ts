/** Whether `rehearsal.skip_paths` covers the path. A `*` at the end of a pattern stands for any rest of the path. */
export const isSkipped = (patterns: readonly string[], path: string): boolean =>
  patterns.some((pattern) => (pattern.endsWith('*') ? path.startsWith(pattern.slice(0, -1)) : path === pattern));
