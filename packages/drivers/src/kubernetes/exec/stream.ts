import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { messageOf, parseJsonOrNull, type Timers } from '@idunn/kernel';
import { WebSocket } from 'ws';
import type { ExecStreams } from '../../runtime/supervisor/executing.ts';
import { messageIn } from '../connection/api.ts';
import { ANSWER_MS } from '../connection/transport.ts';
import { MAIN } from '../names.ts';
import type { ClusterContext } from '../sets/context.ts';

/** Each message begins with its channel. Only version 5, of Kubernetes 1.30, can close the input (KEP-4006). */
const PROTOCOL = 'v5.channel.k8s.io';
const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, status: 3, resize: 4, close: 255 } as const;
/** The interval between pings, which keep a load balancer from dropping the connection as idle. */
const PING_MS = 15_000;

export interface PodCommand extends ExecStreams {
  /** The exit code, or `null` if the connection ended before the command did. */
  readonly exit: Promise<number | null>;
  /** Closes the connection. That ends the command's input, but Kubernetes does not stop the command. */
  disconnect(): void;
}

interface ExitStatus {
  readonly status?: string;
  readonly message?: string;
  readonly details?: { readonly causes?: readonly { readonly reason?: string; readonly message?: string }[] };
}

/**
 * Reads the exit code from a status message. If the runtime could not run the command, the reason is written to
 * `errors`, and the code is 126 or 127, as in a shell.
 */
function exitIn(said: string, errors: PassThrough): number {
  const { status, message = said, details } = (parseJsonOrNull(said) ?? {}) as ExitStatus;
  const code = status === 'Success' ? '0' : details?.causes?.find(({ reason }) => reason === 'ExitCode')?.message;
  if (code !== undefined) return Number(code);
  errors.write(`${message}\n`);
  return /not found|no such file/i.test(message) ? 127 : 126;
}

/** Runs a command through `pods/exec`, or says why it cannot connect. The caller must read both outputs. */
export async function runInPod(
  { cluster, options: { timers } }: ClusterContext,
  pod: string,
  argv: readonly string[],
  hasTerminal = false,
): Promise<PodCommand | string> {
  const { access } = cluster.transport;
  const query = new URLSearchParams({ container: MAIN, stdin: 'true', stdout: 'true' });
  query.set(hasTerminal ? 'tty' : 'stderr', 'true');
  for (const word of argv) query.append('command', word);
  const url = `${access.server.replace(/\/$/, '')}${cluster.api.path('pods', pod, 'exec')}?${query.toString()}`;
  // The typings of ws lack some of the TLS options that it passes on.
  const options: object = await access.requestOptions();
  const socket = new WebSocket(url, PROTOCOL, { ...options, handshakeTimeout: ANSWER_MS, perMessageDeflate: false });
  return new Promise((resolve) => {
    socket.on('open', () => resolve(commandOn(socket, hasTerminal, timers)));
    socket.on('error', (error) => resolve(error.message));
    socket.on('unexpected-response', (_, answer) => {
      const why = text(answer).then((body) => messageIn({ status: answer.statusCode ?? 0, text: body }), messageOf);
      void why.then(resolve).then(() => socket.terminate());
    });
  });
}

function commandOn(socket: WebSocket, hasTerminal: boolean, timers: Timers): PodCommand {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const exit = Promise.withResolvers<number | null>();
  const ping = (): void => {
    socket.ping();
    withdraw = timers.after(PING_MS, ping);
  };
  let withdraw = timers.after(PING_MS, ping);
  const send = (channel: number, bytes: Buffer): Promise<boolean> =>
    new Promise((resolve) => socket.send(Buffer.concat([Buffer.of(channel), bytes]), (error) => resolve(!error)));
  for (const output of [stdout, stderr]) output.on('drain', () => socket.resume());
  socket.on('message', (message: Buffer) => {
    const [channel, bytes] = [message[0], message.subarray(1)];
    if (bytes.length === 0) return;
    if (channel === CHANNEL.status) exit.resolve(exitIn(bytes.toString(), hasTerminal ? stdout : stderr));
    else if (!(channel === CHANNEL.stdout ? stdout : stderr).write(bytes)) socket.pause();
  });
  socket.on('close', () => {
    withdraw();
    exit.resolve(null);
    for (const output of [stdout, stderr]) output.end();
  });
  return {
    hasTerminal,
    stdout,
    stderr: hasTerminal ? null : stderr,
    exit: exit.promise,
    write: (bytes) => send(CHANNEL.stdin, bytes),
    endInput: () => void send(CHANNEL.close, Buffer.of(CHANNEL.stdin)),
    resize({ columns, rows }) {
      if (hasTerminal) void send(CHANNEL.resize, Buffer.from(JSON.stringify({ Width: columns, Height: rows })));
    },
    disconnect: () => socket.terminate(),
  };
}

/** Takes the first line from a command's output. If none comes in time, it disconnects and returns nothing. */
export function firstLine({ options }: ClusterContext, command: PodCommand): Promise<string> {
  const { stdout } = command;
  const { promise, resolve } = Promise.withResolvers<string>();
  let head = Buffer.alloc(0);
  const take = (bytes: Buffer): void => {
    head = Buffer.concat([head, bytes]);
    const end = head.indexOf('\n');
    if (end === -1) return;
    stdout
      .pause()
      .off('data', take)
      .unshift(head.subarray(end + 1));
    resolve(head.toString('utf8', 0, end).trim());
  };
  stdout.on('data', take).once('end', () => resolve(''));
  return promise.finally(options.timers.after(ANSWER_MS, () => command.disconnect()));
}
