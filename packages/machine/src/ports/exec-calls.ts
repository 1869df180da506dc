import { Readable } from 'node:stream';
import type { ExecCause, ExecEnd, ExecOrders, ExecPort, RunningExec } from '@idunn/host';
import { type Outcome, ok } from '@idunn/kernel';
import { z } from 'zod';
import { count, list, name, object, outcome, program, text } from './common-shapes.ts';
import type { CallRows } from './row.ts';
import { fromReadable, type RemoteStreams, type ServedStreams } from './streams.ts';

const size = { columns: count, rows: count };
const cause = z.enum(['fenced', 'service-stopped', 'service-died', 'caller-gone', 'daemon-stopped', 'connection-lost']);

/** Each chunk of the stream `control` is one message. The daemon writes orders to it, and reads events from it. */
const order = z.union([
  object({ resize: object(size) }),
  object({ signal: z.enum(['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2']) }),
  object({ end: cause }),
]);
const event = z.union([
  object({ ending: cause }),
  object({ ended: object({ exitCode: z.int().nullable(), cause: cause.nullable() }) }),
]);
const encode = (message: object): Buffer => Buffer.from(JSON.stringify(message));

/** The ids of a command's streams. */
const started = object({ hasTerminal: z.boolean(), stdin: text, stdout: text, stderr: text.nullable(), control: text });

export interface CarriedExec {
  start(orders: ExecOrders): Promise<Outcome<z.infer<typeof started>>>;
}

export const execRows: CallRows<CarriedExec> = {
  start: {
    args: z.tuple([
      object({
        ...program,
        run: name,
        command: list(text),
        container: text.exactOptional(),
        psql: z.literal(true).exactOptional(),
        withLease: z.boolean(),
        terminal: object({ ...size, type: text }).nullable(),
      }),
    ]),
    answer: outcome(started),
    about: ({ target, activation, launch, state }) => ({ target, activation: activation.activation, launch, state }),
  },
};

/** The agent's side of `exec`. It ends a command when the connection is lost. */
export const serveExec = (port: ExecPort, streams: ServedStreams): CarriedExec => ({
  async start(orders) {
    const open = streams.opener();
    const begun = await port.start(orders);
    if (!begun.ok) return begun;
    const running = begun.value;
    const stdin = open({
      write(bytes) {
        if (bytes === null) running.endInput();
        return bytes === null || running.write(bytes);
      },
    });
    const control = open({
      source: eventsOf(running),
      write(bytes) {
        const asked = order.parse(JSON.parse(String(bytes)));
        if ('resize' in asked) running.resize(asked.resize);
        else if ('signal' in asked) running.signal(asked.signal);
        else running.end(asked.end);
        return true;
      },
      close() {
        running.end('connection-lost');
        void streams.calls.close(stdin);
      },
    });
    const stderr = running.stderr && open(fromReadable(running.stderr));
    return ok({ hasTerminal: running.hasTerminal, stdin, stdout: open(fromReadable(running.stdout)), stderr, control });
  },
});

async function* eventsOf({ ending, ended }: RunningExec): AsyncGenerator<Buffer> {
  const why = await Promise.race([ending, ended.then(() => null)]);
  if (why !== null) yield encode({ ending: why });
  yield encode({ ended: await ended });
}

/** The daemon's side of `exec`, which follows a command on the agent through its streams. */
export const remoteExec = (calls: CarriedExec, streams: RemoteStreams): ExecPort => ({
  async start(orders) {
    const begun = await calls.start(orders);
    return begun.ok ? ok(follow(begun.value, streams)) : begun;
  },
});

function follow(ids: z.infer<typeof started>, streams: RemoteStreams): RunningExec {
  const [input, control] = [streams.writer(ids.stdin), streams.writer(ids.control)];
  const ending = Promise.withResolvers<ExecCause>();
  const tell = (message: object): void => void control(encode(message)).catch(() => undefined);
  const write = (bytes: Buffer | null): Promise<boolean> => input(bytes).catch(() => false);
  /** For each output, whether all of it arrived. */
  const whole: Promise<boolean>[] = [];

  function output(id: string): Readable {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    whole.push(promise);
    async function* chunks(): AsyncGenerator<Buffer> {
      try {
        yield* streams.read(id);
      } catch {
        resolve(false);
      }
    }
    return Readable.from(chunks(), { objectMode: false }).on('close', () => resolve(true));
  }

  /** Waits for the command's end. Throws if some output was lost, because an exit code would hide that. */
  async function ended(): Promise<ExecEnd> {
    for await (const bytes of streams.read(ids.control)) {
      const told = event.parse(JSON.parse(String(bytes)));
      if ('ending' in told) ending.resolve(told.ending);
      else if ((await Promise.all(whole)).every(Boolean)) return told.ended;
    }
    throw new Error('the end of the command or of its output was lost');
  }

  return {
    hasTerminal: ids.hasTerminal,
    stdout: output(ids.stdout),
    stderr: ids.stderr === null ? null : output(ids.stderr),
    write,
    endInput: () => void write(null),
    resize: ({ columns, rows }) => tell({ resize: { columns, rows } }),
    signal: (signal) => tell({ signal }),
    end: (end) => tell({ end }),
    ending: ending.promise,
    ended: ended().catch(() => {
      ending.resolve('connection-lost');
      return { exitCode: null, cause: 'connection-lost' };
    }),
  };
}
