import { Fields } from './fields.ts';
import { ANSWER_HEAD, type Framing, lengthOf, listOf, TAB_AFTER_CODING } from './grammar.ts';

export interface AnswerHead {
  readonly status: number;
  /** The status line for the client, with the router's own HTTP version (RFC 9110, 2.5). */
  readonly statusLine: string;
  /** The header lines for the client, without the framing and connection headers. */
  readonly lines: string;
  /** `null`: the body ends with the connection (RFC 9112, 6.3). */
  readonly framing: Framing;
  /** Whether the service's connection can carry another request. */
  readonly persistent: boolean;
  readonly upgrade: string | null;
  readonly dated: boolean;
  readonly type: string | null;
  /** The service reports that it did nothing, so the request may go to another member. */
  readonly rejectedBeforeEffect: boolean;
}

const OK = 'HTTP/1.1 200 OK\r\n';

/** Parses a complete head, given as Latin-1. Returns `null` if it is malformed or its framing is ambiguous. */
export function readAnswerHead(text: string): AnswerHead | null {
  if (!ANSWER_HEAD.test(text)) return null;
  const isOk = text.startsWith(OK);
  const status = isOk ? 200 : Number(text.slice(9, 12));
  const lineEnd = text.indexOf('\r');
  const minor = text[7] === '1' ? 1 : 0;
  const fields = new Fields(text, lineEnd + 2, 'answer');
  const framing = framingOf(fields);
  if (framing === 'ambiguous' || (framing === 'chunked' && TAB_AFTER_CODING.test(text))) return null;
  // In two cases the connection is not reused. A service that declares a body for a 204 may also send that body. And an
  // HTTP/1.0 response must not have a transfer coding (RFC 9112, 6.1).
  const isOdd = (status === 204 && framing !== null && framing !== 0) || (minor === 0 && fields.coding !== null);
  return {
    status,
    statusLine: isOk ? OK : `HTTP/1.1 ${status} ${text.slice(13, lineEnd).replace(/[^\t -~\x80-\xff]/g, '')}\r\n`,
    lines: fields.lines,
    // A 204 that declares a body loses that declaration, because a client might wait for the body (RFC 9110, 8.6).
    framing: isOdd && status === 204 ? null : framing,
    persistent: !isOdd && fields.persists(minor),
    upgrade: fields.upgrade,
    dated: fields.dated,
    type: fields.type,
    rejectedBeforeEffect: status === 503 && fields.rejected?.toLowerCase() === 'before-effect',
  };
}

/** These responses have no body, regardless of their framing fields (RFC 9112, 6.3). */
export const isBodiless = (method: string, status: number): boolean =>
  method === 'HEAD' || status === 204 || status === 304;

/** Server-sent events without a length. The router can end such a stream cleanly at any time. */
export const isEventStream = ({ type, framing }: AnswerHead): boolean =>
  typeof framing !== 'number' && /^text\/event-stream/i.test(type ?? '');

/** Two lengths, or a length beside a coding, are an error (RFC 9112, 6.3). */
function framingOf({ length, coding }: Fields): Framing | 'ambiguous' {
  if (coding === null) return length === null ? null : (lengthOf(length) ?? 'ambiguous');
  if (length !== null) return 'ambiguous';
  // A service that copies the head of an upstream response may send `chunked` twice but apply it once.
  if (coding === 'chunked' || listOf(coding).every((one) => one === 'chunked')) return 'chunked';
  // Reject every coding but `identity`, because it would be lost when the router frames the body again.
  return coding.toLowerCase() === 'identity' ? null : 'ambiguous';
}
