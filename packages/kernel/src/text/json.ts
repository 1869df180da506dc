import { decodeText, faultAt, type TextFault } from './decode.ts';
import { lookalikeAt } from './lookalike.ts';

export type DecodedJson = { readonly value: unknown } | { readonly fault: TextFault };

/** Parses a JSON file that a user wrote or saved. A syntax error is reported with its position. */
export function decodeJson(source: string | Uint8Array): DecodedJson {
  const decoded = decodeText(source);
  if ('fault' in decoded) return decoded;
  const { text } = decoded;
  const failure = failureOf(text);
  if (typeof failure !== 'string') return failure;
  const { fault } = faultAt(text, placeOf(text, failure), failure.replace(/(?:,| in JSON) .*$/s, ''));
  return { fault: { ...fault, because: fault.because + lookalikeAt(text, fault) } };
}

/** Returns the value, or the error message of `JSON.parse`. */
function failureOf(text: string): { readonly value: unknown } | string {
  try {
    return { value: JSON.parse(text) as unknown };
  } catch (error) {
    return (error as Error).message;
  }
}

const TOKEN = 'Unexpected token';

/**
 * The parser reports its position, except for an unexpected token. For that, search for the shortest prefix that gives
 * the error.
 */
function placeOf(text: string, failure: string): number {
  const said = /at position (\d+)/.exec(failure)?.[1];
  if (said !== undefined) return Number(said);
  if (!failure.startsWith(TOKEN)) return text.length;
  let [without, within] = [0, text.length];
  while (within - without > 1) {
    const middle = (without + within) >>> 1;
    const found = failureOf(text.slice(0, middle));
    if (typeof found === 'string' && found.startsWith(TOKEN)) within = middle;
    else without = middle;
  }
  return without;
}
