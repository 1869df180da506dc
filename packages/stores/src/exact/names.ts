import { isUtf8 } from 'node:buffer';

/** A name or path with one character for each byte, because a file's name need not be UTF-8. */
export type RawPath = string;

/** The longest path that is copied. It leaves room for the directory in front of it, within Linux's 4,096 bytes. */
export const PATH_LIMIT_BYTES = 3_500;

export const bytesOf = (path: RawPath): Buffer => Buffer.from(path, 'latin1');
export const rawPath = (text: string): RawPath => Buffer.from(text).toString('latin1');
/** Turns a raw path into text, for messages only. */
export const readable = (path: RawPath): string => bytesOf(path).toString();

/** In an archive, a name that is not UTF-8, or that begins with this sign, is the sign and its bytes in hex. */
const MARK = '\uFFFD';

export function encodeName(name: RawPath): string {
  const bytes = bytesOf(name);
  const text = bytes.toString();
  return isUtf8(bytes) && !text.startsWith(MARK) ? text : `${MARK}${bytes.toString('hex')}`;
}

export const decodeName = (text: string): RawPath =>
  text.startsWith(MARK) ? Buffer.from(text.slice(MARK.length), 'hex').toString('latin1') : rawPath(text);

export const encodePath = (path: RawPath): string => path.split('/').map(encodeName).join('/');

/** Decodes a path of an archive. Throws if a name would lead anywhere but into its directory. */
export function decodePath(text: string): RawPath {
  const names = text.split('/').map(decodeName);
  if (names.some((name) => ['', '.', '..'].includes(name) || name.includes('/') || name.includes('\0')))
    throw new Error(`${text} is not a path inside the backup`);
  return names.join('/');
}
