import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { WebSocketServer } from 'ws';
import { listening, start } from './programs.ts';

/** `a` and `b` answer with their own letter. `echo` sends each WebSocket message back. */
export const SERVICES = { a: 9_001, b: 9_002, echo: 9_003 } as const;
export type Service = keyof typeof SERVICES;

export const LARGE_BYTES = 65_536;

const PAGE_FIELDS = {
  'cache-control': 'max-age=0, private, must-revalidate',
  'content-security-policy': "default-src 'self'; img-src *",
  etag: 'W/5d41402abc4b2a76b9719d911017c592',
  'referrer-policy': 'strict-origin-when-cross-origin',
  'set-cookie': `session=${'s'.repeat(120)}; path=/; httponly`,
  vary: 'Accept-Encoding',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'SAMEORIGIN',
  'x-request-id': '0b9c6f0e-5c1d-4f57-9d0c-2f6a1f1f7f3a',
};

/** HAProxy plays the services: it reads a whole body before it answers, and costs less than any proxy before it. */
export async function startServices(directory: string): Promise<void> {
  const [large, configuration] = [join(directory, 'large'), join(directory, 'services.cfg')];
  writeFileSync(large, 'l'.repeat(LARGE_BYTES));
  const answer = 'http-request return status 200 content-type text/plain hdr date "Thu, 01 Jan 2026 00:00:00 GMT"';
  const fields = Object.entries(PAGE_FIELDS).map(([name, value]) => `hdr ${name} "${value}"`);
  const service = (name: 'a' | 'b'): string => `frontend ${name}
  bind 127.0.0.1:${SERVICES[name]}
  ${answer} file ${large} if { path /large }
  ${answer} string ${name.repeat(100)} ${fields.join(' ')} if { path /page }
  ${answer} string ${name.repeat(100)}
`;
  writeFileSync(
    configuration,
    `global
  nbthread 1
  maxconn 1000
  tune.bufsize ${2 * LARGE_BYTES}
defaults
  mode http
  option http-buffer-request
  timeout client 10m
${service('a')}${service('b')}`,
  );
  start(['haproxy', '-f', configuration]);
  const server = createServer((_request, response) => response.end('echo')).listen(SERVICES.echo, '127.0.0.1');
  new WebSocketServer({ server }).on('connection', (socket) => socket.on('message', (data) => socket.send(data)));
  await Promise.all(Object.values(SERVICES).map(listening));
}
