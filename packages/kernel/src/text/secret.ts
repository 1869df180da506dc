import { isUtf8 } from 'node:buffer';

/** Largest value of one secret, in bytes. */
export const SECRET_LIMIT_BYTES = 65_536;

/** The most files of one directory that Idunn stores. Each is a secret, of which a service may have 256. */
export const STORED_FILES_LIMIT = 32;

/** A secret's name becomes a file name. The suffix `.draft` is reserved for files that are still being written. */
export const SECRET_NAME = /^(?!.*\.draft$)[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/;
export const SECRET_NAME_RULE = 'has up to 100 letters, digits, dots, dashes and underscores, a letter or digit first';

/**
 * One line of text without the byte-order mark and line end that `echo` or an editor put around it. Several lines and
 * binary data stay exact: a PEM key needs its last newline.
 */
export function bareLine(bytes: Buffer): Buffer {
  const line = isUtf8(bytes) ? /^\uFEFF?(\P{Cc}*)(?:\r?\n)?$/u.exec(bytes.toString())?.[1] : undefined;
  return line === undefined ? bytes : Buffer.from(line);
}
