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
    const asking = request({ socketPath, method: 'POST', path, headers, agent: false, timeout: START_MS });
    asking.on('timeout', () => asking.destroy(new Error(`no answer in ${START_MS} ms`)));
    asking.on('error', (error) => fail(messageOf(error)));
    asking.on('response', (answer) => void textOf(answer).then(fail, () => fail(`status ${answer.statusCode}`)));
    asking.on('upgrade', (_answer, socket: Socket, head) => {
      socket.setTimeout(0).on('error', () => {});
      if (head.length > 0) socket.unshift(head);
      resolve(ok(socket));
    });
    asking.end(JSON.stringify({ Detach: false, Tty: hasTerminal }));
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
    let held: Buffer = Buffer.alloc(0);
    for await (const chunk of connection) {
      if (stderr === null) {
        await write(stdout, chunk);
        continue;
      }
      held = Buffer.concat([held, chunk]);
      while (held.length >= HEADER_BYTES && held.length >= HEADER_BYTES + held.readUInt32BE(4)) {
        const end = HEADER_BYTES + held.readUInt32BE(4);
        await write(held[0] === STDERR ? stderr : stdout, held.subarray(HEADER_BYTES, end));
        held = held.subarray(end);
      }
    }
  }
  // A broken connection ends the output too. The exit code then says what is known.
  const done = pump()
    .catch(() => {})
    .then(() => void [stdout.end(), stderr?.end()]);
  return { stdout, stderr, done };
}
