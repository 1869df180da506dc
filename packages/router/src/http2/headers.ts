import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http2';
import type { AnswerHead } from '../http/answer-head.ts';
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
  // HTTP/2 may split cookies into several fields, which must be joined for HTTP/1.1 (RFC 9113, 8.2.3).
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

/** Converts field lines to alternating names and values. */
function toFlatList(lines: string): string[] {
  const list: string[] = [];
  for (let at = 0; at < lines.length;) {
    const colon = lines.indexOf(':', at);
    const next = lines.indexOf('\n', colon) + 1;
    const name = lines.slice(at, colon).toLowerCase();
    // HTTP/2 forbids connection-specific fields (RFC 9113, 8.2.2). Only `http2-settings` can still be present here.
    if (name !== 'http2-settings') list.push(name, trimmed(lines, colon + 1, next - 2));
    at = next;
  }
  return list;
}

function toHeaderObject(list: readonly string[]): OutgoingHttpHeaders {
  const headers = Object.create(null) as Record<string, string | string[]>;
  for (let at = 0; at < list.length; at += 2) {
    const [name = '', value = ''] = [list[at], list[at + 1]];
    const before = headers[name];
    if (Array.isArray(before)) before.push(value);
    else headers[name] = before === undefined ? value : [before, value];
  }
  return headers;
}

/** Converts field lines to Node's header object. */
export const headersOf = (lines: string): OutgoingHttpHeaders => toHeaderObject(toFlatList(lines));

/** From Node 25 on, `respond` accepts a flat list of headers, which it processes much faster than an object. */
const RESPONDS_WITH_LIST = Number.parseInt(process.versions.node, 10) >= 25;

/** The head of a response, for `respond`. */
export function responseOf({ status, lines, framing }: AnswerHead): OutgoingHttpHeaders | readonly string[] {
  const list = toFlatList(lines);
  // Node cannot send a status above 599. A client would treat one as a server error anyway (RFC 9110, 15).
  list.push(':status', String(status > 599 ? 502 : status));
  if (typeof framing === 'number') list.push('content-length', String(framing));
  return RESPONDS_WITH_LIST ? list : toHeaderObject(list);
}
