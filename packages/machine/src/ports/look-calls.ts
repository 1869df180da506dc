import { Duplex, PassThrough } from 'node:stream';
import { digestSchema as digest, MachineSilent, refusalSchema } from '@idunn/authority';
import type { LookOrders, LookPort, ServingCopy } from '@idunn/host';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { count, list, object, outcome, plan, rehearsal, text } from './common-shapes.ts';
import { aboutPlan, type CallRows } from './row.ts';
import type { RemoteStreams, ServedStreams } from './streams.ts';

/** A longer line of progress is truncated, so that each event fits into one chunk. */
const TEXT_CHARACTERS = 1_000;

/** Each chunk of a look's stream is one event. The copy ends when that stream is closed. */
const event = z.union([
  object({ progress: object({ step: text, text }) }),
  object({ ready: list(text) }),
  object({ ended: refusalSchema.nullable() }),
]);

export interface CarriedLooks {
  /** Returns the id of the look's stream. */
  start(orders: LookOrders): Promise<Outcome<string>>;
  /** Returns the id of the connection's stream, or `null` if that website does not run. */
  connect(look: string, website: string | null): Promise<string | null>;
}

const build = { plan, release: digest };

export const lookRows: CallRows<CarriedLooks> = {
  start: {
    args: z.tuple([
      object({ ...build, from: text, migrations: list(count), rehearsal, incumbent: object(build).exactOptional() }),
    ]),
    answer: outcome(text),
    about: (orders) => ({ ...aboutPlan(orders.plan), ...(orders.incumbent && { incumbent: orders.incumbent.plan }) }),
  },
  connect: { args: z.tuple([text, text.nullable()]), answer: text.nullable(), about: () => ({}) },
};

/** The agent's side of a look. It ends the copy when the connection is lost. */
export function serveLooks(port: LookPort, streams: ServedStreams): CarriedLooks {
  const copies = new Map<string, ServingCopy>();
  return {
    async start(orders) {
      const [over, events] = [new AbortController(), new PassThrough({ objectMode: true })];
      const tell = (told: z.input<typeof event>): void => void events.write(Buffer.from(JSON.stringify(told)));
      const id = streams.opener()({ source: events, close: () => over.abort() });
      void port
        .run(orders, over.signal, {
          progress({ step, text: line }) {
            if (!events.writableNeedDrain) tell({ progress: { step, text: line.slice(0, TEXT_CHARACTERS) } });
          },
          ready(copy) {
            copies.set(id, copy);
            tell({ ready: copy.warnings });
          },
        })
        .catch((fault: unknown) => refused(refusal('look-unavailable', messageOf(fault))))
        .then((ended) => tell({ ended: ended.ok ? null : ended.refusal }))
        .finally(() => {
          copies.delete(id);
          events.end();
        });
      return ok(id);
    },
    async connect(look, website) {
      const open = streams.opener();
      const socket = await copies.get(look)?.connect(website ?? undefined);
      if (!socket) return null;
      const write = (bytes: Buffer | null): Promise<boolean> =>
        new Promise((resolve) => {
          if (bytes === null) socket.end(() => resolve(true));
          else socket.write(bytes, (error) => resolve(!error));
        });
      return open({ source: untilBroken(socket), write, close: () => socket.destroy() });
    },
  };
}

/** A connection that the app resets simply ends. */
async function* untilBroken(socket: Duplex): AsyncGenerator<Buffer> {
  try {
    yield* socket;
  } catch {
    return;
  }
}

/** The daemon's side of a look on an agent. */
export const remoteLooks = (calls: CarriedLooks, streams: RemoteStreams): LookPort => ({
  async run(orders, signal, { progress, ready }) {
    const begun = await calls.start(orders);
    if (!begun.ok) return begun;
    const look = begun.value;
    const close = (): void => streams.close(look);
    if (signal.aborted) close();
    signal.addEventListener('abort', close, { once: true });

    async function connect(website?: string): Promise<Duplex | null> {
      const id = await calls.connect(look, website ?? null).catch(() => null);
      return id === null ? null : duplexOf(id, streams);
    }

    try {
      for await (const bytes of streams.read(look)) {
        const told = event.parse(JSON.parse(String(bytes)));
        if ('ended' in told) return told.ended === null ? ok(null) : refused(told.ended);
        if ('ready' in told) ready({ warnings: told.ready, connect });
        else progress(told.progress);
      }
    } catch (fault) {
      if (!(signal.aborted && fault instanceof MachineSilent)) throw fault;
    }
    return ok(null);
  },
});

function duplexOf(id: string, streams: RemoteStreams): Duplex {
  const [chunks, send] = [streams.read(id), streams.writer(id)];
  // If the copy takes no more, its response may still be on the way. The reading side then ends the connection.
  const write = (bytes: Buffer | null, sent: () => void): void =>
    void send(bytes).then(
      () => sent(),
      () => sent(),
    );
  return new Duplex({
    allowHalfOpen: false,
    read() {
      chunks.next().then(
        (next) => this.push(next.done ? null : next.value),
        (fault: Error) => this.destroy(fault),
      );
    },
    write: (bytes: Buffer, _encoding, done) => write(bytes, done),
    final: (done) => write(null, done),
    destroy(error, done) {
      streams.close(id);
      done(error);
    },
  });
}
