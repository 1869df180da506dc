import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { until } from '../../e2e/lib/until.ts';
import { API_SERVER, clusterFile } from './layout.ts';

export interface Listed<T> {
  readonly items: readonly T[];
}

const REQUEST_MS = 60_000;

/** `until` at a cluster's pace: Kubernetes needs more than a minute to replace the pods of a lost node. */
export const eventually = <T>(look: () => T | Promise<T>, holds: (seen: T) => boolean): Promise<T> =>
  until(look, holds, { limitMs: 180_000, againMs: 250 });

/** One call of the API as the administrator. A PATCH is a merge patch. Rejects unless the answer is a success. */
export async function admin<T>(method: string, path: string, body?: object): Promise<T> {
  const sent = body === undefined ? '' : JSON.stringify(body);
  const headers = {
    authorization: `Bearer ${readFileSync(clusterFile('token'), 'utf8')}`,
    'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    'content-length': Buffer.byteLength(sent),
  };
  const options = {
    method,
    headers,
    ca: readFileSync(clusterFile('api.crt')),
    signal: AbortSignal.timeout(REQUEST_MS),
  };
  const [answer] = (await once(request(`${API_SERVER}${path}`, options).end(sent), 'response')) as [IncomingMessage];
  const said = await text(answer);
  if ((answer.statusCode ?? 0) >= 300) throw new Error(`${method} ${path}: ${answer.statusCode} ${said}`);
  return (answer.headers['content-type'] === 'application/json' ? JSON.parse(said) : said) as T;
}

export const answers = (path: string): Promise<boolean> =>
  admin('GET', path).then(
    () => true,
    () => false,
  );
