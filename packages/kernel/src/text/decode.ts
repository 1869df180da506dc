import { isUtf8 } from 'node:buffer';

/** Why a file is not valid text, and at which position. Line and column count from 1. */
export interface TextFault {
  readonly line: number;
  readonly column: number;
  /** The printable part of the line. */
  readonly shown: string;
  /** The reason, without the file's name or a final period. */
  readonly because: string;
}

export type DecodedText = { readonly text: string } | { readonly fault: TextFault };

const REPLACEMENT_CHARACTER = '\uFFFD';
const SHOWN_CHARACTERS = 300;

/**
 * Decodes a text file saved on any system: UTF-8 with or without a byte-order mark, or UTF-16 with one, and Unix or
 * Windows line endings. The result has no mark, and its lines end in `\n`. Never use this for a secret, whose bytes
 * must stay exact.
 */
export function decodeText(source: string | Uint8Array): DecodedText {
  if (typeof source === 'string') return normalise(source);
  const [first, second] = source;
  if (first === 0xff && second === 0xfe) return utf16(source, 'utf-16le');
  if (first === 0xfe && second === 0xff) return utf16(source, 'utf-16be');

  const text = Buffer.from(source.buffer, source.byteOffset, source.byteLength).toString('utf8');
  // A NUL suggests UTF-16 without a mark. `normalise` reports that, which helps more than naming an invalid byte.
  if (isUtf8(source) || text.includes('\0')) return normalise(text);
  const { at, byte } = firstInvalidByte(text, source);
  const shown = `0x${(byte ?? 0).toString(16).toUpperCase().padStart(2, '0')}`;
  return faultAt(text, at, `the byte ${shown} is no UTF-8: save the file as UTF-8`);
}

function utf16(source: Uint8Array, encoding: 'utf-16le' | 'utf-16be'): DecodedText {
  const text = new TextDecoder(encoding).decode(source);
  const damageAt = text.indexOf(REPLACEMENT_CHARACTER);
  return damageAt === -1 ? normalise(text) : faultAt(text, damageAt, 'the file is damaged UTF-16: save it as UTF-8');
}

function normalise(text: string): DecodedText {
  const nulAt = text.indexOf('\0');
  if (nulAt !== -1) {
    return faultAt(text, nulAt, 'a NUL character, as UTF-16 without a byte-order mark has them: save it as UTF-8');
  }
  const unmarked = withoutMark(text);
  // A text without line feeds may end its lines in carriage returns, as an old Mac or a spreadsheet on a Mac does.
  return { text: unmarked.includes('\n') ? unmarked.replaceAll('\r\n', '\n') : unmarked.replaceAll('\r', '\n') };
}

const withoutMark = (text: string): string => (text.startsWith('\uFEFF') ? text.slice(1) : text);

/** Finds the first undecodable byte and its replacement character. Skips any U+FFFD that is really in the file. */
function firstInvalidByte(
  text: string,
  source: Uint8Array,
): { readonly at: number; readonly byte: number | undefined } {
  let offset = 0;
  for (let from = 0; ;) {
    const at = text.indexOf(REPLACEMENT_CHARACTER, from);
    offset += Buffer.byteLength(text.slice(from, at));
    const isInSource = source[offset] === 0xef && source[offset + 1] === 0xbf && source[offset + 2] === 0xbd;
    if (!isInSource) return { at, byte: source[offset] };
    offset += 3;
    from = at + 1;
  }
}

/** A fault at a character of the text, counted from 0. */
export function faultAt(text: string, at: number, because: string): { readonly fault: TextFault } {
  const linesBefore = withoutMark(text.slice(0, at)).split('\n');
  const start = text.lastIndexOf('\n', at - 1) + 1;
  const line = withoutMark(text.slice(start, start + SHOWN_CHARACTERS)).split(/\r?\n/, 1)[0] ?? '';
  return { fault: { line: linesBefore.length, column: (linesBefore.at(-1) ?? '').length + 1, shown: line, because } };
}
