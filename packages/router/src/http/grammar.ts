/** RFC 9110, 5.6.2. */
const TOKEN = "[!#$%&'*+.^_`|~\\w-]+";
/** No control character but the tab (RFC 9110, 5.5). */
const VALUE = '[\\t\\x20-\\x7e\\x80-\\xff]*';
/** RFC 9110, 5.6.4. */
const QUOTED = '"(?:[\\t !#-[\\]-~\\x80-\\xff]|\\\\[\\t -~\\x80-\\xff])*"';
/** No space before the colon (RFC 9112, 5.1), no folded line (5.2), no line end but CR LF (2.2). */
const FIELDS = `(?:${TOKEN}:${VALUE}\\r\\n)*\\r\\n`;

/** One space between the parts, and a target in ASCII (RFC 9112, 3). */
export const REQUEST_HEAD = new RegExp(`^${TOKEN} [!-~]+ HTTP/1\\.[01]\\r\\n${FIELDS}$`);
/** The reason may be anything or missing: a client ignores it (RFC 9112, 4). */
export const ANSWER_HEAD = new RegExp(`^HTTP/1\\.[01] [1-9]\\d\\d(?: [^\\r\\n]*)?\\r\\n${FIELDS}$`);
/** RFC 9112, 7.1.2. */
export const TRAILERS = new RegExp(`^${FIELDS}$`);
/**
 * A chunk's size line (RFC 9112, 7.1). The size has at most thirteen digits, so it cannot overflow a number. Extensions
 * follow 7.1.1, but may contain no white space.
 */
export const CHUNK_LINE = new RegExp(`^0*[\\da-fA-F]{1,13}(?:;${TOKEN}(?:=(?:${TOKEN}|${QUOTED}))?)*\\r\\n$`);

/**
 * Finds a tab after `chunked`, for which a message is rejected. RFC 9110, 5.5 allows the tab, but Node would read it as
 * part of the coding's name, and so would frame the body differently.
 */
export const TAB_AFTER_CODING = /^transfer-encoding:.*chunked *\t/im;

/** How a body ends: after this many bytes, or with its last chunk. `null` if the head does not specify it. */
export type Framing = number | 'chunked' | null;

/**
 * Parses a `Content-Length` (RFC 9110, 8.6) of at most 15 digits, which cannot overflow. Returns `null` for anything
 * else, such as a list.
 */
export const lengthOf = (value: string): number | null => (/^0*\d{1,15}$/.test(value) ? Number(value) : null);

/** The only framing field that the router sends: it never passes on the sender's own (RFC 9112, 11.2). */
export function framingLine(framing: Framing): string {
  if (framing === null) return '';
  return framing === 'chunked' ? 'Transfer-Encoding: chunked\r\n' : `Content-Length: ${framing}\r\n`;
}

/** The members of a list field, in lower case (RFC 9110, 5.6.1). */
export const listOf = (value: string): readonly string[] =>
  value
    .toLowerCase()
    .split(',')
    .map((member) => trimmed(member, 0, member.length));

/** A substring without surrounding spaces and tabs (RFC 9110, 5.6.3). `trim` would also remove a no-break space. */
export function trimmed(text: string, begin: number, end: number): string {
  let from = begin;
  let to = end;
  while (from < to && isSpace(text.charCodeAt(from))) from++;
  while (to > from && isSpace(text.charCodeAt(to - 1))) to--;
  return text.slice(from, to);
}

const isSpace = (code: number): boolean => code === 0x20 || code === 0x09;

/** Copies a string that outlives its request, because a slice of a head keeps the whole head in memory. */
export const copyOf = (slice: string): string => Buffer.from(slice, 'latin1').toString('latin1');
