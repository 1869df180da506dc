import { once } from 'node:events';
import { join } from 'node:path';
import { WebSocket } from 'ws';
import { run } from './programs.ts';
import { HOST } from './proxies.ts';
import { LARGE_BYTES } from './services.ts';

export interface Sent {
  readonly requests: number;
  readonly failed: number;
  readonly seconds: number;
  readonly medianUs: number;
}

/** Closed loop: each connection asks again when it has its answer. `null`: the proxy does not speak this. */
export type Load = (port: number, seconds: number, connections: number) => Promise<Sent | null>;

const BROWSER = [
  'User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36',
  'Accept: text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,*/*;q=0.8',
  'Accept-Encoding: gzip, deflate, br, zstd',
  'Accept-Language: en-GB,en;q=0.9',
  'Connection: keep-alive',
  `Cookie: session=${'s'.repeat(120)}; theme=dark`,
  'Referer: https://shop.example.org/',
  'Sec-Ch-Ua-Platform: "Linux"',
  'Sec-Fetch-Dest: document',
  'Sec-Fetch-Mode: navigate',
  'Sec-Fetch-Site: same-origin',
  'Upgrade-Insecure-Requests: 1',
].flatMap((field) => ['-H', field]);

export const wrk =
  (words: (port: number) => readonly string[]) =>
  async (port: number, seconds: number, connections: number): Promise<Sent> => {
    const script = join(import.meta.dirname, 'report.lua');
    const said = await run(['wrk', '-t1', `-c${connections}`, `-d${seconds}`, '-s', script, ...words(port)]);
    return JSON.parse(said.slice(said.lastIndexOf('{'))) as Sent;
  };

/** Eight streams a connection. Its latency is a mean: h2load says no median. */
const http2: Load = async (port, seconds, streams) => {
  const shape = [`-c${Math.ceil(streams / 8)}`, `-m${Math.min(streams, 8)}`];
  const said = await run(['h2load', ...shape, `-D${seconds}`, `https://${HOST}:${port + 1}/`]);
  return said.includes('Application protocol: h2') ? sentByH2load(said, seconds, streams) : null;
};

/** The same program straight to a service, so that its own time is not taken for a proxy's. */
export const http2Baseline: Load = async (port, seconds) =>
  sentByH2load(await run(['h2load', '--h1', `-D${seconds}`, `http://${HOST}:${port}/`]), seconds, 1);

function sentByH2load(said: string, seconds: number, streams: number): Sent {
  const [, requests = 0, failed = 0] = (/(\d+) succeeded, (\d+) failed/.exec(said) ?? []).map(Number);
  return { requests, failed, seconds, medianUs: (seconds * 1e6 * streams) / requests };
}

/** A message of 100 bytes and its echo count as one request. */
const websocket: Load = async (port, seconds, connections) => {
  const sockets = Array.from({ length: connections }, () => new WebSocket(`ws://${HOST}:${port}/`));
  await Promise.all(sockets.map((socket) => once(socket, 'open')));
  const message = Buffer.alloc(100);
  const endMs = performance.now() + seconds * 1_000;
  const latenciesMs: number[] = [];
  for (const socket of sockets) {
    let sentMs = performance.now();
    socket.send(message);
    socket.on('message', () => {
      latenciesMs.push(performance.now() - sentMs);
      sentMs = performance.now();
      if (sentMs < endMs) socket.send(message);
      else socket.close(1_000);
    });
  }
  const codes = await Promise.all(sockets.map((socket) => once(socket, 'close')));
  const failed = codes.filter(([code]) => code !== 1_000).length;
  return { requests: latenciesMs.length, failed, seconds, medianUs: median(latenciesMs) * 1_000 };
};

const median = (values: readonly number[]): number =>
  values.toSorted((one, other) => one - other)[Math.floor(values.length / 2)] ?? Number.NaN;

export const LOADS = {
  small: wrk((port) => [`http://${HOST}:${port}/`]),
  browser: wrk((port) => [...BROWSER, `http://${HOST}:${port}/page`]),
  download: wrk((port) => [`http://${HOST}:${port}/large`]),
  upload: wrk((port) => [`http://${HOST}:${port}/`, '--', String(LARGE_BYTES)]),
  tls: wrk((port) => [`https://${HOST}:${port + 1}/`]),
  http2,
  websocket,
} as const satisfies Record<string, Load>;

export type LoadName = keyof typeof LOADS;
