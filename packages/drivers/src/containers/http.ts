import { type IncomingMessage, request } from 'node:http';
import { Readable } from 'node:stream';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { messageOf } from '../errors.ts';

/** Docker 20.10 and Podman 4 speak it, and so do their successors. */
const API = '/v1.41';
/** How long an engine may be silent in a call that has no signal of its own. */
const SILENCE_MS = 60_000;

export interface Call {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  /** A stream is sent as a tar archive, all else as JSON. */
  readonly body?: object;
  /** With it, the call may take any time. */
  readonly signal?: AbortSignal;
  /** Statuses beside 2xx that are answers and not refusals. */
  readonly allow?: readonly number[];
}

/** Makes one call on a connection of its own, and gives the answer to `read`. */
export async function call<T>(
  socket: string,
  asked: Call,
  read: (answer: IncomingMessage) => Promise<T>,
): Promise<Outcome<T>> {
  try {
    const answer = await send(socket, asked);
    const { statusCode = 0 } = answer;
    if (statusCode < 300 || asked.allow?.includes(statusCode) === true) return ok(await read(answer));
    const said = await textOf(answer);
    const message = /"message":("(?:[^"\\]|\\.)*")/.exec(said)?.[1];
    const why = message === undefined ? `status ${statusCode}` : String(JSON.parse(message));
    return refused(refusal('container-engine-refused', `The engine at ${socket} refused: ${why}`));
  } catch (error) {
    return refused(refusal('container-engine-unreachable', `The engine at ${socket}: ${messageOf(error)}.`));
  }
}

export const textOf = async (answer: IncomingMessage): Promise<string> =>
  Buffer.concat(await answer.toArray()).toString();

function send(socketPath: string, { method, path, query, body, signal }: Call): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const asking = request({
      socketPath,
      method,
      path: `${API}${path}?${new URLSearchParams(query).toString()}`,
      headers: { 'content-type': body instanceof Readable ? 'application/x-tar' : 'application/json' },
      agent: false,
      ...(signal === undefined ? { timeout: SILENCE_MS } : { signal }),
    });
    asking.on('response', resolve).on('error', reject);
    asking.on('timeout', () => asking.destroy(new Error(`no answer in ${SILENCE_MS} ms`)));
    if (body instanceof Readable) body.on('error', (error) => asking.destroy(error)).pipe(asking);
    else asking.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

/** Output comes in frames: a byte for the stream, three empty ones, the length in four, and the bytes. */
export async function readFrames(answer: IncomingMessage, take: (bytes: Buffer) => void): Promise<void> {
  let held = Buffer.alloc(0);
  for await (const chunk of answer) {
    held = Buffer.concat([held, chunk]);
    while (held.length >= 8 && held.length >= 8 + held.readUInt32BE(4)) {
      const end = 8 + held.readUInt32BE(4);
      take(held.subarray(8, end));
      held = held.subarray(end);
    }
  }
}
