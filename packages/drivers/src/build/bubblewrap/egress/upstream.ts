import { type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import { type Destination, placeOf } from './destination.ts';

/** The operator's proxy for a destination, by the usual variables. `null` means a direct connection. */
export function upstreamOf(environment: Readonly<Record<string, string>>, scheme: string, host: string): URL | null {
  const variable = (name: string): string => environment[name] || environment[name.toUpperCase()] || '';
  const exempt =
    variable('no_proxy')
      .toLowerCase()
      .match(/[^\s,]+/g) ?? [];
  // An entry matches the host and its subdomains. A leading `.` or `*.`, and a port, are ignored.
  if (exempt.some((entry) => entry === '*' || `.${host}`.endsWith(`.${entry.replace(/^\*?\.|:\d+$/g, '')}`)))
    return null;
  const text = variable(`${scheme}_proxy`) || variable('all_proxy');
  const url = URL.parse(text.includes('://') ? text : `http://${text}`);
  return url?.protocol === 'http:' ? url : null;
}

export const loginAt = ({ username, password }: URL): Readonly<Record<string, string>> =>
  username === '' ? {} : { 'proxy-authorization': `Basic ${btoa(unescape(`${username}:${password}`))}` };

/**
 * Opens a tunnel through the operator's proxy, and calls `join` only on success. A step that was connected after a
 * refusal could send its own requests to that proxy.
 */
export function tunnelThrough(upstream: URL, destination: Destination, outside: Socket, join: () => void): void {
  const path = placeOf(destination);
  const headers = { host: path, ...loginAt(upstream) };
  request({ method: 'CONNECT', path, headers, createConnection: () => outside })
    .on('error', () => outside.destroy())
    .on('connect', ({ statusCode }: IncomingMessage, _socket, head: Buffer) => {
      if (statusCode !== 200) return void outside.destroy(new Error(`the proxy answered ${statusCode}`));
      outside.unshift(head);
      join();
    })
    .end();
}
