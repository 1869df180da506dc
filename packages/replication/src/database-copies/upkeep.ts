// Background maintenance of a database's copy in the bucket: it merges and deletes old pieces, and regularly verifies
// the copy against the database.

import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf, pause, refusal, unless } from '@idunn/kernel';
import { readNote, writeNote } from '../copies/notes.ts';
import type { StorePlace, StoreSending } from '../copies/store-copier.ts';
import { endOf, isFull, nameOf, newestChain } from './chain.ts';
import { DAY_MS, type Deps, KEEP_MS } from './deps.ts';
import { Damaged, firstOfEach, openPiece, type Pages, writePiece } from './piece.ts';
import type { PieceShelf, StoredPiece } from './piece-store.ts';
import { inspect, restore } from './restore.ts';
import { thinning } from './thinning.ts';
import type { HoldOrder } from './wal-reader/protocol.ts';

interface Sent {
  readonly order: HoldOrder;
  readonly shelf: PieceShelf;
  readonly sending: StoreSending;
  doubt(): Promise<void>;
}

const EVERY_MS = 30_000;
/** While nothing is written, the bucket is listed only once in this many rounds. */
const IDLE_TIMES = 20;
/** Delay before retrying a verification that could not be completed. */
const AGAIN_MS = 3_600_000;
const SNAPSHOT_MS = 6 * 3_600_000;
const CATCH_UP_MS = 100;

/**
 * Thins a database's pieces, and verifies them once a day. The two never overlap, because a merge removes positions.
 */
export async function keepUp(deps: Deps, store: StorePlace, sender: Sent, signal: AbortSignal): Promise<void> {
  const everyMs = Math.min(EVERY_MS, deps.proveEveryMs ?? DAY_MS);
  let thinnedPosition: number | null = null;
  for (let round = 1; ; round++) {
    await pause(deps.timers, everyMs, signal);
    if (signal.aborted) return;
    const { position, problem } = sender.sending;
    if (position === null || problem !== null || store.mayThin?.() === false) continue;
    // Ignore errors here. A bucket or disk failure also stops the sender, which reports it.
    if (position !== thinnedPosition || round % IDLE_TIMES === 0) await thin(deps, sender, signal).catch(() => {});
    thinnedPosition = position;
    await proveIfDue(deps, store, sender, signal).catch(() => {});
  }
}

async function thin({ clock, keepMs = KEEP_MS }: Deps, sender: Sent, signal: AbortSignal): Promise<void> {
  const { shelf } = sender;
  const stored = sender.sending.position ?? 0;
  const pieces = await shelf.list();
  if (endOf(newestChain(pieces)) < stored) return sender.doubt();
  const { needless, runs } = thinning(pieces, clock.wallMs(), keepMs);
  signal.throwIfAborted();
  await shelf.remove(needless);

  const file = join(sender.order.directory, 'merged');
  // Do not merge the last piece, because a flush looks for it by name.
  const mergeable = runs.map((run) => run.filter(({ to }) => to < stored));
  for (const run of mergeable.filter(({ length }) => length > 1)) {
    const [first, last] = [run[0], run.at(-1)] as [StoredPiece, StoredPiece];
    const head = { ...(await shelf.head(last)), from: first.from };
    await writePiece(file, head, newestPages(shelf, run, head.pages, signal));
    await shelf.store(nameOf(head, last.timeMs), file, signal);
    signal.throwIfAborted();
    await shelf.remove(run);
  }
  await rm(file, { force: true });
}

/** Yields the newest version of each page in a run of pieces, by reading the run backwards. */
async function* newestPages(shelf: PieceShelf, run: readonly StoredPiece[], pages: number, signal: AbortSignal): Pages {
  const isFirst = firstOfEach(pages);
  for await (const [, bytes] of shelf.read(run.toReversed(), signal)) {
    await using piece = await openPiece(bytes);
    for await (const batch of piece.pages) yield batch.filter(isFirst);
  }
}

async function proveIfDue(deps: Deps, store: StorePlace, sender: Sent, signal: AbortSignal): Promise<void> {
  const { clock, proveEveryMs = DAY_MS } = deps;
  const note = join(sender.order.directory, 'proof.json');
  const last = await readNote<{ dueMs: number; failures: number }>(note);
  const scheduleProof = (inMs: number, failures: number): Promise<void> =>
    writeNote(note, { dueMs: clock.wallMs() + Math.min(inMs, proveEveryMs), failures });
  // Start the schedule if there is none, or if the due time is more than one interval ahead.
  if (last === null || last.dueMs > clock.wallMs() + proveEveryMs) return scheduleProof(proveEveryMs, 0);
  if (last.dueMs > clock.wallMs() || signal.aborted || (await deps.isBusy(store.service))) return;
  try {
    await prove(deps, store, sender, signal);
    await scheduleProof(proveEveryMs, 0);
  } catch (error) {
    if (signal.aborted) return;
    const reason = `The copy of ${store.id} of ${store.service} could not be proven: ${messageOf(error)}.`;
    if (last.failures > 0) deps.alarm(store.service, refusal('copy-unproven', reason));
    await scheduleProof(AGAIN_MS, last.failures + 1);
  }
}

/**
 * Runs the same check on the copy as a failover would. A failover refuses even an exact copy of a damaged database, so
 * the damage must be reported while the home can still repair it.
 */
async function checkAsFailover(deps: Deps, store: StorePlace, file: string, signal: AbortSignal): Promise<void> {
  const verdict = await inspect({ kind: 'check', file, isRoutine: true }, deps.timers, signal);
  const subject = `The database ${store.id} of ${store.service}`;
  if (verdict.kind === 'doubtful') {
    deps.warn?.(`${subject} is whole, but Idunn’s SQLite cannot confirm its content: ${verdict.because}.`);
  } else if (verdict.kind === 'damaged') {
    const reason = `${subject} is damaged, so a failover or a move would refuse it: ${verdict.because}.`;
    deps.alarm(store.service, refusal('database-damaged', reason));
  }
}

/**
 * Restores a position from the bucket, compares every page with a snapshot, and checks the result. The snapshot becomes
 * the next full piece.
 */
async function prove(deps: Deps, store: StorePlace, sender: Sent, signal: AbortSignal): Promise<void> {
  const { walReader, timers } = deps;
  const { shelf, order } = sender;
  const [source, file] = [join(order.directory, 'snapshot'), join(order.directory, 'restored')];
  try {
    const snapshot = await unless(signal, walReader.ask('snapshot', { ...order, file: source }, SNAPSHOT_MS));
    if (snapshot === null) return;
    const { position } = snapshot;
    while ((sender.sending.position ?? 0) < position && !signal.aborted) await pause(timers, CATCH_UP_MS, signal);
    signal.throwIfAborted();
    const chain = await shelf.chain(0, position);
    const fault = await restore(shelf, chain, file, signal).then(
      () => inspect({ kind: 'compare-piece', file, source }, timers, signal),
      (error: unknown) => (error instanceof Damaged ? error.message : Promise.reject(error)),
    );
    if (fault === null) {
      if (!chain.every(isFull)) await shelf.store(nameOf({ from: 0, to: position }), source, signal);
      return await checkAsFailover(deps, store, file, signal);
    }

    await walReader.ask('renew', order);
    for (const path of [source, file]) await rename(path, `${path}.differing`);
    const what = `The copy of ${store.id} of ${store.service} differed from the database at position ${position}`;
    const kept = `A full copy replaces it. Both are kept as ${order.directory}/*.differing.`;
    deps.alarm(store.service, refusal('copy-differs', `${what}: ${fault}. ${kept}`));
  } finally {
    // Deleting a large file is slow. After an abort, do not wait for it, so that it adds nothing to a move's downtime.
    const removed = Promise.allSettled([source, file].map((path) => rm(path, { force: true })));
    if (!signal.aborted) await removed;
  }
}
