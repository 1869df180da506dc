import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http2';
import { readTrailers } from '../http/body-reader.ts';
import { trimmed } from '../http/grammar.ts';

/**
 * Converts alternating names and values to HTTP/1.1 field lines, without pseudo-headers. HTTP/2 input then goes through
 * the same strict parser as all other input (RFC 9113, 8.2.1).
 */
export function linesOf(raw: readonly string[]): string {
  let lines = '';
  const cookies: string[] = [];
  for (let at = 0; at < raw.length; at += 2) {
    const name = raw[at] ?? '';
    const value = oneLine(raw[at + 1] ?? '');
    if (name === 'cookie') cookies.push(value);
    else if (name[0] !== ':') lines += `${oneLine(name)}: ${value}\r\n`;
  }
  // RFC 9113, 8.2.3.
  return cookies.length === 0 ? lines : `${lines}cookie: ${cookies.join('; ')}\r\n`;
}

/**
 * Node already rejects line feeds. If one gets through, it becomes a NUL, which the grammar rejects, so it cannot start
 * a second line.
 */
const oneLine = (text: string): string => (text.includes('\n') ? '\0' : text);

/** A request's head in HTTP/1.1 form (RFC 9113, 8.3.1). `chunked` means that it has a body with no declared length. */
export function requestTextOf(headers: IncomingHttpHeaders, raw: readonly string[], chunked: boolean): string {
  const { ':method': method = '', ':path': path = '/', ':authority': authority, host } = headers;
  // A Host that differs from the authority produces two Host lines, which the parser rejects.
  const hostLine = authority === undefined || authority === host ? '' : `Host: ${oneLine(authority)}\r\n`;
  const framing = chunked ? 'Transfer-Encoding: chunked\r\n' : '';
  return `${oneLine(`${method} ${path}`)} HTTP/1.1\r\n${hostLine}${linesOf(raw)}${framing}\r\n`;
}

/** Returns `null` if the trailers are malformed. */
export const trailersOf = (raw: readonly string[]): string | null => readTrailers(`${linesOf(raw)}\r\n`);

/** Converts field lines to Node's header object. */
export function headersOf(lines: string): OutgoingHttpHeaders {
  const headers = Object.create(null) as Record<string, string[]>;
  for (let at = 0; at < lines.length; ) {
    const colon = lines.indexOf(':', at);
    const next = lines.indexOf('\n', colon) + 1;
    const name = lines.slice(at, colon).toLowerCase();
    // The only connection-specific field that can remain at this point (RFC 9113, 8.2.2).
    if (name !== 'http2-settings') (headers[name] ??= []).push(trimmed(lines, colon + 1, next - 2));
    at = next;
  }
  return headers;
}
