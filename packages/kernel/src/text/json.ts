import { decodeText, faultAt, type TextFault } from './decode.ts';
import { lookalikeAt } from './lookalike.ts';

export type DecodedJson = { readonly value: unknown } | { readonly fault: TextFault };

/** Parses a JSON file that a user wrote or saved. A syntax error is reported with its position. */
export function decodeJson(source: string | Uint8Array): DecodedJson {
  const decoded = decodeText(source);
  if ('fault' in decoded) return decoded;
  const { text } = decoded;
  const result = parseOrMessage(text);
  if (typeof result !== 'string') return result;
  const { fault } = faultAt(text, errorOffset(text, result), result.replace(/(?:,| in JSON) .*$/s, ''));
  return { fault: { ...fault, because: fault.because + lookalikeAt(text, fault) } };
}

/** Returns the value, or the error message of `JSON.parse`. */
function parseOrMessage(text: string): { readonly value: unknown } | string {
  try {
    return { value: JSON.parse(text) as unknown };
  } catch (error) {
    return (error as Error).message;
  }
}

const UNEXPECTED_TOKEN = 'Unexpected token';

/**
 * Finds the offset of a syntax error. The message of `JSON.parse` omits it for an unexpected token, so a binary search
 * then finds the shortest prefix of the text that gives that error.
 */
function errorOffset(text: string, message: string): number {
  const reportedOffset = /at position (\d+)/.exec(message)?.[1];
  if (reportedOffset !== undefined) return Number(reportedOffset);
  if (!message.startsWith(UNEXPECTED_TOKEN)) return text.length;
  let [cleanLength, failingLength] = [0, text.length];
  while (failingLength - cleanLength > 1) {
    const middle = (cleanLength + failingLength) >>> 1;
    const result = parseOrMessage(text.slice(0, middle));
    if (typeof result === 'string' && result.startsWith(UNEXPECTED_TOKEN)) failingLength = middle;
    else cleanLength = middle;
  }
  return cleanLength;
}
