import type { Readable } from 'node:stream';
import { MachineSilent } from '@idunn/authority';
import type { Clock } from '@idunn/kernel';
import { z } from 'zod';
import { nothing, text } from './common-shapes.ts';
import type { CallRows } from './row.ts';

// A stream is a sequence of calls that each carry one chunk. Only one call is under way at a time, so a slow reader
// holds up the writer and no buffer grows. A read waits for data, so nothing polls. A stream ends with its connection.

/** A chunk of this size fits into one reply, even in base64. */
export const CHUNK_BYTES = 65_536;
/** The most streams that an agent keeps open. Any further stream is closed at once. */
const STREAMS_LIMIT = 256;

/** Chunks are in base64, and `null` is the end of a stream. */
export interface StreamCalls {
  /** Returns the next chunk, `null` at the end, or `false` if the agent no longer has the stream. */
  read(id: string): Promise<string | null | false>;
  /** Resolves once the chunk is written. `false` if the stream accepts no more. */
  write(id: string, chunk: string | null): Promise<boolean>;
  close(id: string): Promise<void>;
}

const row = { about: () => ({}), optional: true } as const;

export const streamRows: CallRows<StreamCalls> = {
  read: { ...row, args: z.tuple([text]), answer: z.union([text, z.null(), z.literal(false)]), bulk: true },
  write: { ...row, args: z.tuple([text, text.nullable()]), answer: z.boolean() },
  close: { ...row, args: z.tuple([text]), answer: nothing },
};

function* chunksOf({ buffer, byteOffset, length }: Uint8Array): Generator<Buffer> {
  for (let at = 0; at < length; at += CHUNK_BYTES) {
    yield Buffer.from(buffer, byteOffset + at, Math.min(CHUNK_BYTES, length - at));
  }
}

async function* inChunks(source: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  for await (const bytes of source) yield* chunksOf(bytes);
}

interface ServedStream {
  readonly source?: AsyncIterable<Uint8Array>;
  write?(bytes: Buffer | null): boolean | Promise<boolean>;
  /** Called once: after the last read, when the daemon closes the stream, or when the connection is lost. */
  close?(): void;
}

export const fromReadable = (source: Readable): ServedStream => ({ source, close: () => source.destroy() });

export type ServedStreams = ReturnType<typeof serveStreams>;

/** The agent's side of the streams. */
export function serveStreams(clock: Clock) {
  type Open = Map<string, ServedStream & { readonly chunks: AsyncIterator<Buffer> | undefined }>;
  /** The streams of the present connection; `null` while there is none. */
  let open: Open | null = null;
  let count = 0;

  function close(id: string): void {
    const stream = open?.get(id);
    open?.delete(id);
    stream?.close?.();
  }

  const calls: StreamCalls = {
    async read(id) {
      const next = await open?.get(id)?.chunks?.next();
      if (next === undefined || open?.has(id) !== true) return false;
      if (next.done !== true) return next.value.toString('base64');
      close(id);
      return null;
    },
    write: async (id, chunk) => open?.get(id)?.write?.(chunk === null ? null : Buffer.from(chunk, 'base64')) ?? false,
    close: async (id) => close(id),
  };

  return {
    calls,
    /**
     * Returns a function that registers a stream and returns its id. Call `opener` when a request begins. If the
     * connection has been lost since then, the function closes the stream instead.
     */
    opener(): (stream: ServedStream) => string {
      const began = open;
      return (stream) => {
        // The time keeps a restarted agent from using an id again.
        const id = `${clock.bootId} ${clock.monotonicMs()} ${++count}`;
        if (open === null || open !== began || open.size >= STREAMS_LIMIT) stream.close?.();
        else open.set(id, { ...stream, chunks: stream.source && inChunks(stream.source) });
        return id;
      };
    },
    /** Closes every stream. */
    reset(isAttached: boolean): void {
      for (const id of open?.keys() ?? []) close(id);
      open = isAttached ? new Map() : null;
    },
  };
}

export type RemoteStreams = ReturnType<typeof remoteStreams>;

/** The daemon's end. Reads and writes throw `MachineSilent` if the connection is lost. */
export function remoteStreams(calls: StreamCalls, machine: string) {
  /** Errors are ignored: `close` fails only if the connection is lost, and the agent then closes the stream itself. */
  const close = (id: string): void => void calls.close(id).catch(() => undefined);
  return {
    close,
    async *read(id: string): AsyncGenerator<Buffer> {
      try {
        for (let chunk = await calls.read(id); chunk !== null; chunk = await calls.read(id)) {
          if (chunk === false) throw new MachineSilent(machine);
          yield Buffer.from(chunk, 'base64');
        }
      } finally {
        close(id);
      }
    },
    /**
     * Returns a function that sends bytes in call order, and ends the stream when given `null`. The function resolves
     * with `false` if the stream accepts no more.
     */
    writer(id: string): (bytes: Uint8Array | null) => Promise<boolean> {
      async function send(bytes: Uint8Array | null): Promise<boolean> {
        if (bytes === null) return calls.write(id, null);
        for (const chunk of chunksOf(bytes)) if (!(await calls.write(id, chunk.toString('base64')))) return false;
        return true;
      }
      let last = Promise.resolve(true);
      return (bytes) => (last = last.then((isTaken) => isTaken && send(bytes)));
    },
  };
}
