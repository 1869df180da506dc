// The responses that the router writes itself instead of a service: refusals, redirects and ACME challenges.

import { type Code, catalogue } from '@idunn/kernel';
import type { AnswerHead } from '../http/answer-head.ts';
import { grpcStatusLines } from '../http/grpc.ts';
import { NO_BYTES } from '../http/input.ts';
import { statusLine } from '../http/registry.ts';
import type { RequestHead } from '../http/request-head.ts';
import type { ClientSide } from './sides.ts';
import { acceptsHtml, visitorPage } from './visitor-page.ts';

/** Every answer that the router gives in place of a service. */
const STATUS = {
  'request-malformed': 400,
  'request-ambiguous': 400,
  'request-path-ambiguous': 400,
  'request-password-needed': 401,
  'request-login-needed': 401,
  'request-login-failed': 401,
  'request-login-foreign': 403,
  'request-address-forbidden': 403,
  'request-path-unrouted': 404,
  'request-late': 408,
  'request-body-too-large': 413,
  'request-misdirected': 421,
  'request-password-busy': 429,
  'request-header-too-large': 431,
  'exchange-fault': 500,
  'request-unforwardable': 501,
  'request-upgrade-unsupported': 501,
  'backend-unreachable': 502,
  'backend-answer-lost': 502,
  'route-without-member': 503,
  'route-in-maintenance': 503,
  'route-login-unavailable': 503,
  'wake-failed': 503,
  'route-connections-exhausted': 503,
  'request-hold-expired': 503,
  'request-hold-full': 503,
  'request-cut-at-drain': 503,
  'request-without-home': 503,
  'request-passed-too-often': 503,
  'request-home-unreachable': 503,
  'request-home-lost': 503,
  'backend-answer-late': 504,
} as const satisfies Partial<Record<Code, number>>;

const PAGE_LINES = 'Content-Type: text/html; charset=utf-8\r\nCache-Control: no-store\r\n';

export const NOINDEX_LINE = 'X-Robots-Tag: noindex, nofollow\r\n';

export type RefusalCode = keyof typeof STATUS;

/** Whether the route is at fault, and not the client's request. */
export const isFailure = (code: RefusalCode): boolean => STATUS[code] >= 500;

/** Whether a limit in the binding caused the refusal. Operators look for these in the log. */
export const isByLimit = (code: RefusalCode): boolean =>
  ['request-body-too-large', 'request-late', 'backend-answer-late', 'route-connections-exhausted'].includes(code);

/** Responds with the reason and the remedy, or to a browser with a page. A 503 has `Retry-After` (RFC 9110, 10.2.3). */
export function refuse(client: ClientSide, code: RefusalCode): void {
  if (client.isCall === true)
    return answer(client, 200, `Content-Type: application/grpc\r\n${callEnd(code)}`, NO_BYTES);
  const { reason, remedy } = catalogue[code];
  const status = STATUS[code];
  const inMaintenance = code === 'route-in-maintenance';
  const retryLine = status === 503 ? `Retry-After: ${inMaintenance ? 60 : 1}\r\n` : '';
  const hasPage = status === 502 || status === 503 || status === 504;
  const page = hasPage ? client.pageFor?.(inMaintenance ? 'maintenance' : status) : undefined;
  // A service's own page gets no `Idunn-Refused` header, so that another router forwards it unchanged.
  if (page !== undefined) return answer(client, status, `${PAGE_LINES}${retryLine}`, page);

  const refusedLine = (client.passes ?? 0) > 0 ? `Idunn-Refused: ${code}\r\n` : '';
  // A 401 must name a scheme (RFC 9110, 15.5.2). Browsers ask for a password only if they know it.
  const scheme = code === 'request-password-needed' ? 'Basic realm="Private", charset="UTF-8"' : 'Idunn';
  const loginLine = status === 401 ? `WWW-Authenticate: ${scheme}\r\n` : '';
  // A request from another router gets no HTML page here. The first router needs the `Idunn-Refused` header to count
  // the refusal, and then makes the page itself.
  if (refusedLine === '' && acceptsHtml(client.requestLines ?? ''))
    return answer(client, status, `${PAGE_LINES}${retryLine}${loginLine}`, visitorPage(code, status));
  const lines = `Content-Type: application/json\r\nCache-Control: no-store\r\n${retryLine}${refusedLine}${loginLine}`;
  answer(client, status, lines, Buffer.from(`${JSON.stringify({ code, reason, remedy })}\n`));
}

/**
 * The code with which another router refused a request. The first router counts the refusal and sends it in its
 * client's protocol.
 */
export function refusalIn({ status, lines }: AnswerHead): RefusalCode | null {
  const code = status < 400 ? undefined : /^Idunn-Refused: (.+)\r$/m.exec(lines)?.[1];
  return code !== undefined && STATUS[code as RefusalCode] === status ? (code as RefusalCode) : null;
}

/** A refusal as gRPC status fields, which can still be sent after a response has begun. */
export function callEnd(code: RefusalCode): string {
  const { reason, remedy } = catalogue[code];
  return grpcStatusLines(STATUS[code], `${code}: ${reason} ${remedy}`);
}

/** Redirects to the same host and path under https, keeping the method (RFC 9110, 15.4.9). */
export function redirect(client: ClientSide, { host, target }: RequestHead, port: number, noindex = false): void {
  const authority = `${host.replace(/:\d*$/, '')}${port === 443 ? '' : `:${port}`}`;
  const location = `Location: https://${authority}${target === '*' ? '' : target}\r\n`;
  answer(client, 308, noindex ? `${location}${NOINDEX_LINE}` : location, NO_BYTES);
}

/**
 * Redirects to the same scheme, port and path under another host name. Browsers may cache the redirect only briefly,
 * because the operator may reverse it later.
 */
export function redirectToName(client: ClientSide, name: string, host: string, target: string, hasTls: boolean): void {
  const url = `${hasTls ? 'https:' : ''}//${name}${/:\d+$/.exec(host)?.[0] ?? ''}${target === '*' ? '' : target}`;
  answer(client, 308, `Location: ${url}\r\nCache-Control: max-age=300\r\n`, NO_BYTES);
}

/** A step of a website's login. Nothing may cache it, and the next site does not learn this URL. */
export function redirectOnce(client: ClientSide, url: string, cookieLine = ''): void {
  const lines = `Location: ${url}\r\nCache-Control: no-store\r\nReferrer-Policy: no-referrer\r\n${cookieLine}`;
  answer(client, 302, lines, NO_BYTES);
}

export function answerChallenge(client: ClientSide, body: string): void {
  answer(client, 200, 'Content-Type: application/octet-stream\r\nCache-Control: no-store\r\n', Buffer.from(body));
}

function answer(client: ClientSide, status: number, lines: string, body: Buffer): void {
  const head = {
    status,
    statusLine: statusLine(status),
    lines,
    framing: body.length,
    persistent: true,
    upgrade: null,
    dated: false,
    type: null,
    rejectedBeforeEffect: false,
  };
  client.answer(head, status === 408 || status === 413 ? 'unwanted' : undefined);
  client.write(body, '');
}
