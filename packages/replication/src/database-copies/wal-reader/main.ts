/**
 * The WAL reader. It is the only part of Idunn that opens the copied databases. It has no access to the bucket, and
 * outlives the daemon.
 */
import { closeSync, existsSync, writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { parseArgs } from 'node:util';
import { holdLock, listenPrivately, messageOf, pause, refusal, systemClock, systemTimers, Turns } from '@idunn/kernel';
import { readLines, writeLine } from '@idunn/kernel/helper';
import { isBusy } from '@idunn/kernel/state-files';
import { readMarkRow, writeMarkRow } from './mark-row.ts';
import { withConnection } from './open-database.ts';
import { type HeldStore, WAL_READER_VERSION, type WalReaderProtocol } from './protocol.ts';
import { WalReader } from './wal-reader.ts';

type Asks = WalReaderProtocol['asks'];
type Handlers = { readonly [O in keyof Asks]: (ask: Asks[O]) => Promise<WalReaderProtocol['answers'][O] | void> };

const READY_DESCRIPTOR = 3;
const BUSY = { forMs: 10_000, everyMs: 2 } as const;
const LOOK_MS = 2_000;

const { control = '', lock = '' } = parseArgs({
  options: { control: { type: 'string' }, lock: { type: 'string' } },
}).values;
const clock = systemClock();
const timers = systemTimers;
const readers = new Map<string, WalReader>();
const releases = new Turns();
const sockets = new Set<Socket>();

/** Serialized, so that a released WAL reader closes its database before the next one opens it. */
const readerOf = (place: HeldStore): Promise<WalReader> =>
  releases.take(place.directory, async () => {
    const { root, path, directory } = place;
    const known = readers.get(directory);
    if (known?.isAt(place) === true) return known;
    await known?.release(false);
    const walReader = new WalReader({ root, path, directory }, clock, timers);
    readers.set(directory, walReader);
    return walReader;
  });

async function patiently<T>(act: () => Promise<T>): Promise<T> {
  for (const untilMs = clock.monotonicMs() + BUSY.forMs; ; await pause(timers, BUSY.everyMs)) {
    try {
      return await act();
    } catch (error) {
      if (!isBusy(error) || clock.monotonicMs() > untilMs) throw error;
    }
  }
}

const handlers: Handlers = {
  hello: async () => ({ pid: process.pid, version: WAL_READER_VERSION }),
  hold: async (order) => (await readerOf(order)).hold(order),
  cut: async (order) => (await readerOf(order)).cut(order),
  adopt: async (order) => (await readerOf(order)).adopt(order.at),
  snapshot: async (order) => (await readerOf(order)).snapshot(order, order.file),
  renew: async (order) => (await readerOf(order)).renew(order),
  release: async (order) => {
    const walReader = await readerOf(order);
    await releases.take(order.directory, () => {
      readers.delete(order.directory);
      return walReader.release(order.forget);
    });
  },
  readMark: (place) => patiently(() => withConnection(place, readMarkRow)),
  writeMark: (order) => patiently(() => withConnection(order, (database) => writeMarkRow(database, order.mark))),
  end: async () => void timers.after(1, end),
};

/**
 * Exits without closing any database. The last connection would checkpoint and delete the log, from which the next
 * WAL reader could continue.
 */
function end(): void {
  process.kill(process.pid, 'SIGKILL');
}

function serve(socket: Socket): void {
  sockets.add(socket);
  socket.on('error', () => {}).on('close', () => sockets.delete(socket));
  readLines(socket, (message) => {
    const { id, op, ask } = message as { id: number; op: keyof Asks; ask: never };
    handlers[op](ask).then(
      (value) => writeLine(socket, { id, ok: true, value: value ?? null }),
      (error: unknown) => writeLine(socket, { id, ok: false, refusal: refusal('copy-failed', messageOf(error)) }),
    );
  });
}

function tell(line: object): void {
  try {
    writeSync(READY_DESCRIPTOR, `${JSON.stringify(line)}\n`);
    closeSync(READY_DESCRIPTOR);
  } catch {
    // The daemon that started this process has died. The next daemon finds the socket.
  }
}

const held = holdLock(lock);
if (held.kind === 'held') {
  await listenPrivately(control, timers, serve);
  tell({ ready: true });
  // Keep running while a daemon is connected or a database is held, and the fleet's files still exist.
  do await pause(timers, LOOK_MS);
  while (sockets.size + readers.size > 0 && existsSync(lock));
  held.release();
  end();
} else {
  tell({ refused: refusal('copy-failed', held.kind === 'elsewhere' ? 'Another WAL reader runs.' : held.because) });
}
