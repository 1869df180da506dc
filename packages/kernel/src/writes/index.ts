// Patterns for a program's disposable files and refused writes. `init`, a trial and a running service share them, so
// that they agree. The page loads this file too.

/** The name of a directory whose files a program can make again. */
export const PASSING_DIRECTORY = /^(?:[._]*(?:logs?|te?mp|caches?|pids?|run)|__pycache__)$/;
export const PASSING_FILE = /\.(?:log|pid|sock|lock|pyc|tmp)$/;
/** The system's directories that do not outlive a boot. */
export const TEMPORARY_PATH = /^\/(?:tmp|var\/tmp|run|var\/run|dev|proc|sys)(?:\/|$)/;

const PATH = String.raw`([\w.@+/-]{1,300})`;
const WHY = '(?:permission denied|read-only file system)';
/** How Python, Node, Ruby, Go, Java and the shell's tools say that a write was refused. */
const REFUSED = new RegExp(
  [
    `${WHY}(?:: '|, \\w+ '| @ \\w+ - )${PATH}`,
    `(?:open|mkdir|create|directory|touch|Exception:) ['‘]?${PATH}['’]?: ${WHY}`,
    `${PATH} \\(${WHY}\\)`,
    `(?:AccessDeniedException: |Failed to create parent directories for \\[)${PATH}`,
  ].join('|'),
  'gi',
);

/** The writes that a program's output reports as refused, each with the range of its message. */
export const refusedWrites = (output: string): readonly { path: string; from: number; to: number }[] =>
  [...output.matchAll(REFUSED)].map((found) => ({
    path: found.slice(1).find(Boolean) ?? '',
    from: found.index,
    to: found.index + found[0].length,
  }));
