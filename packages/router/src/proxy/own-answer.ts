import { type Code, catalogue } from '@idunn/kernel';
import { NO_BYTES } from '../http/input.ts';
import { statusLine } from '../http/registry.ts';
import type { RequestHead } from '../http/request-head.ts';
import type { Client } from './sides.ts';

/** Every answer that the router gives in place of a service. */
const STATUS = {
  'request-malformed': 400,
  'request-ambiguous': 400,
  'request-late': 408,
  'request-body-too-large': 413,
  'request-misdirected': 421,
  'request-header-too-large': 431,
  'exchange-fault': 500,
  'request-unforwardable': 501,
  'request-upgrade-unsupported': 501,
  'backend-unreachable': 502,
  'backend-answer-lost': 502,
  'route-without-member': 503,
  'route-connections-exhausted': 503,
  'request-hold-expired': 503,
  'request-hold-full': 503,
  'request-cut-at-drain': 503,
  'backend-answer-late': 504,
} as const satisfies Partial<Record<Code, number>>;

export type RefusalCode = keyof typeof STATUS;

/** Whether the route failed the client, and not the client by its own request. */
export const isFailure = (code: RefusalCode): boolean => STATUS[code] >= 500;

/** Answers with the reason and the remedy; a 503 says when to come again (RFC 9110, 10.2.3). */
export function refuse(client: Client, code: RefusalCode): void {
  const { reason, remedy } = catalogue[code];
  const status = STATUS[code];
  const again = status === 503 ? 'Retry-After: 1\r\n' : '';
  const lines = `Content-Type: application/json\r\nCache-Control: no-store\r\n${again}`;
  answer(client, status, lines, Buffer.from(`${JSON.stringify({ code, reason, remedy })}\n`));
}

/** To the same name and path under https, with the same method (RFC 9110, 15.4.9). */
export function redirect(client: Client, { host, target }: RequestHead, port: number): void {
  const authority = `${host.replace(/:\d*$/, '')}${port === 443 ? '' : `:${port}`}`;
  answer(client, 308, `Location: https://${authority}${target === '*' ? '' : target}\r\n`, NO_BYTES);
}

function answer(client: Client, status: number, lines: string, body: Buffer): void {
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
