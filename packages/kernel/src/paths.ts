/** Whether `path` is `top` or lies below it. Both use `/` as their separator, and `top` does not end with one. */
export const isWithin = (path: string, top: string): boolean =>
  path.startsWith(top) && (path.length === top.length || path[top.length] === '/');
