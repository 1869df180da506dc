import { request } from 'node:http';
import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { textOf } from '../../runtime/containers/http.ts';

const START_MS = 60_000;
const HEADER_BYTES = 8;
const STDERR = 2;

/** Starts a command that Docker has created. The connection then carries its input and output. */
export function attachTo(socketPath: string, exec: string, hasTerminal: boolean): Promise<Outcome<Socket>> {
  return new Promise((resolve) => {
    const fail = (why: string): void => resolve(refused(refusal('exec-not-started', `The engine said: ${why}`)));
    const headers = { 'content-type': 'application/json', connection: 'Upgrade', upgrade: 'tcp' };
    // This call is the same in every version of Docker's API, so the path names no version.
    const path = `/exec/${exec}/start`;
    const outgoing = request({ socketPath, method: 'POST', path, headers, agent: false, timeout: START_MS });
    outgoing.on('timeout', () => outgoing.destroy(new Error(`no answer in ${START_MS} ms`)));
    outgoing.on('error', (error) => fail(messageOf(error)));
    outgoing.on('response', (answer) => void textOf(answer).then(fail, () => fail(`status ${answer.statusCode}`)));
    outgoing.on('upgrade', (_answer, socket: Socket, head) => {
      socket.setTimeout(0).on('error', () => {});
      if (head.length > 0) socket.unshift(head);
      resolve(ok(socket));
    });
    outgoing.end(JSON.stringify({ Detach: false, Tty: hasTerminal }));
  });
}

export interface Outputs {
  readonly stdout: PassThrough;
  readonly stderr: PassThrough | null;
  /** Resolves when the connection has ended. */
  readonly done: Promise<void>;
}

/** Splits the output into stdout and stderr, with backpressure. A terminal has one stream, without frames. */
export function outputsOf(connection: AsyncIterable<Buffer>, hasTerminal: boolean): Outputs {
  const [stdout, stderr] = [new PassThrough(), hasTerminal ? null : new PassThrough()];
  const write = (to: PassThrough, bytes: Buffer): Promise<unknown> =>
    new Promise((resolve) => (to.write(bytes, resolve) ? resolve(null) : undefined));

  async function pump(): Promise<void> {
    let buffered: Buffer = Buffer.alloc(0);
    for await (const chunk of connection) {
      if (stderr === null) {
        await write(stdout, chunk);
        continue;
      }
      buffered = Buffer.concat([buffered, chunk]);
      while (buffered.length >= HEADER_BYTES && buffered.length >= HEADER_BYTES + buffered.readUInt32BE(4)) {
        const end = HEADER_BYTES + buffered.readUInt32BE(4);
        await write(buffered[0] === STDERR ? stderr : stdout, buffered.subarray(HEADER_BYTES, end));
        buffered = buffered.subarray(end);
      }
    }
  }

  // A broken connection simply ends the output. The caller learns the command's result from its exit code.
  const done = pump()
    .catch(() => {})
    .then(() => void [stdout.end(), stderr?.end()]);
  return { stdout, stderr, done };
}
