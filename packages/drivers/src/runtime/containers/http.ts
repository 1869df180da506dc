import { type IncomingMessage, request } from 'node:http';
import { pipeline, Readable } from 'node:stream';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { z } from 'zod';

/**
 * Docker 20.10 and Podman 4 speak 1.41 at most, and Docker 29.0 to 29.2 speaks 1.44 at least. For Idunn's calls the two
 * differ in one thing: from 1.44 on, the mounts below a read-only mount are read-only too.
 */
const API_MINOR = { older: 41, newer: 44 };
const TOO_OLD = /client version (\S+) is too old/;
const TOO_NEW = /client version \S+ is too new/;
/** The idle timeout of a call that has no abort signal. */
const SILENCE_MS = 60_000;
/** The status with which an engine refuses an API version. */
const BAD_REQUEST = 400;

let lastNegotiated: { readonly socket: string; readonly version: string } | undefined;

export interface Call {
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** A stream is sent as a tar archive, all else as JSON. */
  readonly body?: object;
  /** With a signal, the call has no timeout. */
  readonly signal?: AbortSignal;
  /** Statuses besides 2xx that count as success. */
  readonly allow?: readonly number[];
}

/** Makes one call on a connection of its own, and gives the answer to `read`. */
export async function call<T>(
  socket: string,
  apiCall: Call,
  read: (answer: IncomingMessage) => Promise<T>,
): Promise<Outcome<T>> {
  try {
    const answer = await sendWithVersion(socket, apiCall);
    const { statusCode = 0 } = answer;
    if (statusCode < 300 || apiCall.allow?.includes(statusCode) === true) return ok(await read(answer));
    const errorBody = await textOf(answer);
    const message = /"message":("(?:[^"\\]|\\.)*")/.exec(errorBody)?.[1];
    const why = message === undefined ? `status ${statusCode}` : String(JSON.parse(message));
    return refused(refusal('container-engine-refused', `The engine at ${socket} refused: ${why}`, versionRemedy(why)));
  } catch (error) {
    return refused(refusal('container-engine-unreachable', `The engine at ${socket}: ${messageOf(error)}.`));
  }
}

export interface EngineSocket {
  readonly socket: string;
}

/** Makes a call, and returns the answer as text. */
export const send = ({ socket }: EngineSocket, apiCall: Call): Promise<Outcome<string>> =>
  call(socket, apiCall, textOf);

export const readJson = <T>({ socket }: EngineSocket, apiCall: Call, schema: z.ZodType<T>): Promise<Outcome<T>> =>
  call(socket, apiCall, async (answer) => schema.parse(JSON.parse(await textOf(answer))));

/** Like `readJson`, but the value is `null` if the engine answers 404. */
export function findJson<T>({ socket }: EngineSocket, apiCall: Call, schema: z.ZodType<T>): Promise<Outcome<T | null>> {
  return call(socket, { ...apiCall, allow: [404] }, async (answer) => {
    const text = await textOf(answer);
    return answer.statusCode === 404 ? null : schema.parse(JSON.parse(text));
  });
}

/**
 * A package upgrade can replace the container engine at any time. So each call that changes something negotiates the
 * API version first. A read means the same in both versions and can be sent again, so it first tries the last one.
 */
async function sendWithVersion(socket: string, apiCall: Call): Promise<IncomingMessage> {
  const sendAs = (version: string) => sendRequest(socket, { ...apiCall, path: `/v${version}${apiCall.path}` });
  if (apiCall.method === 'GET' && lastNegotiated?.socket === socket) {
    const answer = await sendAs(lastNegotiated.version);
    if (answer.statusCode !== BAD_REQUEST) return answer;
    answer.resume();
  }
  const version = await versionFor(socket, apiCall);
  lastNegotiated = { socket, version };
  return sendAs(version);
}

async function versionFor(socket: string, { signal }: Call): Promise<string> {
  const { headers } = (
    await sendRequest(socket, { method: 'GET', path: '/_ping', ...(signal && { signal }) })
  ).resume();
  const [major = 0, minor = 0] = String(headers['api-version']).split('.').map(Number);
  return `1.${major > 1 || minor >= API_MINOR.newer ? API_MINOR.newer : API_MINOR.older}`;
}

function versionRemedy(why: string): { readonly remedy?: string } {
  if (TOO_NEW.test(why)) return { remedy: 'Upgrade the engine: Idunn needs Docker 20.10 or Podman 4, or newer.' };
  const version = TOO_OLD.exec(why)?.[1];
  if (version === undefined) return {};
  return { remedy: `Set "min-api-version": "${version}" in Docker’s daemon.json and restart it, or upgrade Idunn.` };
}

export const textOf = async (answer: IncomingMessage): Promise<string> =>
  Buffer.concat(await answer.toArray()).toString();

function sendRequest(
  socketPath: string,
  { method, path, query, headers, body, signal }: Call,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const outgoing = request({
      socketPath,
      method,
      path: `${path}?${new URLSearchParams(query).toString()}`,
      headers: { ...headers, 'content-type': body instanceof Readable ? 'application/x-tar' : 'application/json' },
      agent: false,
      ...(signal === undefined ? { timeout: SILENCE_MS } : { signal }),
    });
    outgoing.on('response', resolve).on('error', reject);
    outgoing.on('timeout', () => outgoing.destroy(new Error(`no answer in ${SILENCE_MS} ms`)));
    if (body instanceof Readable) pipeline(body.on('error', reject), outgoing, () => {});
    else outgoing.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

/** Reads Docker's framed output. A frame has one byte for the stream, three zeros, a 4-byte length, and the data. */
export async function readFrames(answer: IncomingMessage, take: (bytes: Buffer) => void): Promise<void> {
  let buffered = Buffer.alloc(0);
  for await (const chunk of answer) {
    buffered = Buffer.concat([buffered, chunk]);
    while (buffered.length >= 8 && buffered.length >= 8 + buffered.readUInt32BE(4)) {
      const end = 8 + buffered.readUInt32BE(4);
      take(buffered.subarray(8, end));
      buffered = buffered.subarray(end);
    }
  }
}
