// Turns an ACME server's error responses into messages for the operator and times to retry.

import type { OrderFault } from './model.ts';

const HOUR_MS = 3_600_000;
/** The longest window of Let's Encrypt's rate limits. A longer wait is treated as a mistake. */
const LONGEST_WAIT_MS = 168 * HOUR_MS;
/** The waits for a busy authority. The longest is a minute, which Let's Encrypt asks for with every 500 response. */
const BUSY = { usualMs: 2_000, longestMs: 60_000 };
/** The longest detail that is kept. It fits the signed link that Let's Encrypt sends to unpause a name. */
const DETAIL_LIMIT = 1_000;

/** Aborts an order, with a message for the operator. */
export class OrderError extends Error {
  readonly fault: OrderFault;

  constructor(code: OrderFault['code'], reason: string, notBeforeMs: number | null = null) {
    super(reason);
    this.fault = { code, reason, notBeforeMs };
  }
}

/** Leniently parses a problem document (RFC 8555, 6.7). Sanitizes its text, which goes to terminals and notifiers. */
export function problemOf(document: unknown): { readonly type: string; readonly detail: string } {
  const { type, detail } = (typeof document === 'object' && document !== null ? document : {}) as Record<
    string,
    unknown
  >;
  const words = typeof detail === 'string' ? detail.replace(/[\s\p{Cc}]+/gu, ' ').trim() : '';
  return {
    type: typeof type === 'string' ? type.replace('urn:ietf:params:acme:error:', '') : '',
    detail: words.slice(0, DETAIL_LIMIT).replace(/\.$/, '') || 'it gave no reason',
  };
}

/** The time until which `Retry-After` asks to wait, or `null`. The header has seconds or a date (RFC 9110, 10.2.3). */
export function retryAfterMs(header: unknown, nowMs: number): number | null {
  if (typeof header !== 'string') return null;
  const atMs = /^\d+$/.test(header) ? nowMs + Number(header) * 1_000 : Date.parse(header);
  return atMs > nowMs ? Math.min(atMs, nowMs + LONGEST_WAIT_MS) : null;
}

/** The error for a response from the CA with a status of 400 or more. */
export function errorOfAnswer(status: number, document: unknown, retryAfter: unknown, nowMs: number): OrderError {
  const { type, detail } = problemOf(document);
  const notBeforeMs = retryAfterMs(retryAfter, nowMs);
  // Let's Encrypt also uses `rateLimited` for a 503 that sheds load. No rate limit is exhausted in that case.
  if (status === 429 || (type === 'rateLimited' && status < 500)) {
    const reason = `The authority limits orders: ${detail}.`;
    return new OrderError('certificate-rate-limited', reason, notBeforeMs ?? nowMs + HOUR_MS);
  }
  const code = status >= 500 ? 'certificate-authority-unreachable' : 'certificate-refused';
  const explanation = status < 500 && type === '' ? ', not in ACME: acme.directory may be wrong' : `: ${detail}`;
  return new OrderError(code, `The authority answered ${status}${explanation}.`, notBeforeMs);
}

/** How long to wait before the same request is sent again; `null` if the answer asks for no short wait. */
export function busyWaitMs(status: number, document: unknown, retryAfter: unknown, nowMs: number): number | null {
  if (status !== 429 && status < 500) return null;
  const notBeforeMs = retryAfterMs(retryAfter, nowMs);
  if (notBeforeMs !== null) return notBeforeMs - nowMs <= BUSY.longestMs ? notBeforeMs - nowMs : null;
  const isDueNow = typeof retryAfter === 'string' && (retryAfter === '0' || Date.parse(retryAfter) <= nowMs);
  return isDueNow || (status === 503 && problemOf(document).type === 'rateLimited') ? BUSY.usualMs : null;
}

/** What a failed validation means, by its problem's type. */
const CAUSES: Readonly<Record<string, string>> = {
  dns: 'has no usable DNS record',
  connection: 'leads to an address where nothing accepts the connection',
  unauthorized: 'leads to another server',
  incorrectResponse: 'leads to another server',
  tls: 'leads to another server',
  caa: 'has a CAA record that excludes this authority',
};

/** The problem type of a failed validation. Pebble reports an unresolvable name under other types. */
export function causeOf(document: unknown): string {
  const { type, detail } = problemOf(document);
  return /could not resolve/i.test(detail) ? 'dns' : type;
}

export function validationText(name: string, challenge: string, document: unknown): string {
  const type = causeOf(document);
  const { detail } = problemOf(document);
  const cause = Object.hasOwn(CAUSES, type) ? CAUSES[type] : 'could not be validated';
  return `${name} ${cause} (${challenge}: ${detail}).`;
}
