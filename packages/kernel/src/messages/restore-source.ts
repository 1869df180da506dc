// A restore of one path is stored as an ordinary restore, whose file also names the path. So an older daemon or agent
// finds no such file and refuses. It could overlook a further field, and would then replace all the data.

export interface RestoreSource {
  readonly file: string;
  /** The only volume, folder or file to restore, as its user names it. */
  readonly path?: string;
}

const MARK = '#idunn-path=';
const WITH_PATH = new RegExp(`^(.+?)${MARK}([^/]+)$`, 's');

/** The `file` of a restore that brings back only `path`. */
export const fileWithPath = (file: string, path: string): string =>
  file + MARK + path.replaceAll('%', '%25').replaceAll('/', '%2F');

/** Reads the `file` of a restore. */
export function restoreSourceOf(text: string): RestoreSource {
  const [, file, path] = WITH_PATH.exec(text) ?? [];
  if (file === undefined || path === undefined) return { file: text };
  return { file, path: path.replaceAll('%2F', '/').replaceAll('%25', '%') };
}
