import { messageOf } from '../errors.ts';
import { readPlainFile } from '../system/plain-file.ts';
import { type DecodedText, decodeText } from './decode.ts';

/** A handwritten file is smaller than this, so a larger one is a mistake. */
const LIMIT_BYTES = 4 * 2 ** 20;

/**
 * Reads a handwritten file, following symlinks. Returns `null` if it does not exist. Any other failure is returned as a
 * fault with a position, and never thrown.
 */
export async function readTextFile(file: string): Promise<DecodedText | null> {
  try {
    const bytes = await readPlainFile(file, { limitBytes: LIMIT_BYTES, followLink: true });
    return bytes === null ? null : decodeText(bytes);
  } catch (error) {
    const because = messageOf(error);
    return { fault: { line: 1, column: 1, shown: '', because } };
  }
}
