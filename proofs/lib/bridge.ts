import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:http2';
import { join } from 'node:path';
import type { Duplex, Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import type { Running } from '../../tests/e2e/lib/sshd.ts';

const PACKAGES = join(import.meta.dirname, '../../packages');

const inner = (file: string): Promise<unknown> => import(pathToFileURL(join(PACKAGES, 'cli/src/remote', file)).href);

export const { BRIDGE_COMMAND, joined } = (await inner('greeting.ts')) as {
  BRIDGE_COMMAND: string;
  joined: (readable: Readable, writable: Writable) => Duplex;
};
export const { worksRemotely } = (await inner('reach.ts')) as {
  worksRemotely: (command: string, options: readonly string[]) => boolean;
};

/** Every path that the API's table or the daemon's source names, with its parameters as `:name`. */
export function apiPaths(): string[] {
  const files = globSync('{daemon/src,schemas/src/calls}/**/!(*.test).ts', { cwd: PACKAGES });
  const paths = files.flatMap(
    (file) => readFileSync(join(PACKAGES, file), 'utf8').match(/(?<=')\/(?:v\d+\/[^']+|metrics)(?=')/g) ?? [],
  );
  return [...new Set(paths)];
}

/** Answers the code of the refusal, or `answered`. */
export type AskBridge = (
  method: string,
  path: string,
  body?: unknown,
  headers?: Record<string, string>,
) => Promise<string>;

/** A client of the bridge that sends what the command never would, over an ssh that runs `BRIDGE_COMMAND`. */
export async function rawClient({ child: { stdin, stdout } }: Running, fleet: string): Promise<AskBridge> {
  if (stdin === null || stdout === null) throw new Error('ssh has no pipes');
  stdin.write(`${JSON.stringify({ fleet })}\n`);
  const greeting = await new Promise<Buffer>((resolve) => {
    stdout.once('data', (bytes: Buffer) => {
      stdout.pause();
      resolve(bytes);
    });
  });
  stdout.unshift(greeting.subarray(greeting.indexOf('\n') + 1));
  const pipe = joined(stdout, stdin);
  const session = connect('http://idunn', { createConnection: () => pipe }).on('error', () => undefined);
  stdout.resume();
  return async (method, path, body, headers = {}) => {
    const stream = session.request({ ':method': 'CONNECT', ':authority': 'idunn' }).on('error', () => undefined);
    const json = body === undefined ? {} : { 'content-type': 'application/json' };
    const asked = request({ createConnection: () => stream, method, path, headers: { ...json, ...headers } });
    asked.end(body === undefined ? undefined : JSON.stringify(body));
    const [response] = (await once(asked, 'response')) as [IncomingMessage];
    if (response.statusCode !== 200) return /"code":"([^"]+)"/.exec(await text(response))?.[1] ?? 'unreadable';
    asked.on('error', () => undefined).destroy();
    return 'answered';
  };
}
