import type { Conversation } from './conversation.ts';

/** A request that a service may take and the router answers itself. */
export interface Refused extends Conversation {
  readonly status: number;
  readonly why: string;
}

const refused = (name: string, request: string, status: number, why: string): Refused => ({
  name,
  status,
  why,
  steps: [
    ['client', request],
    ['service', 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok'],
    ['service', null],
    ['client', null],
  ],
});

const MORE = 'HTTP/1.1\r\nHost: x\r\nConnection: close\r\n';

export const REFUSED: readonly Refused[] = [
  refused('bytes beyond ASCII in a target', `GET /caf\xc3\xa9 ${MORE}\r\n`, 400, 'a target is ASCII (RFC 3986, 2)'),
  refused('a method of nobody', `BREW / ${MORE}\r\n`, 400, 'the parser knows the methods in common use'),
  refused('17 kB of cookies', `GET / ${MORE}Cookie: ${'c'.repeat(17_000)}\r\n\r\n`, 431, 'a header has 16 KiB'),
  refused('a folded line', `GET / ${MORE}X-A: 1\r\n 2\r\n\r\n`, 400, 'it can be read in two ways (RFC 9112, 5.2)'),
  refused('CONNECT', `CONNECT x:443 ${MORE}\r\n`, 501, 'the router is no way to anywhere else'),
];
