// The process that copies a project's data. It takes one step's orders on stdin, and answers on stdout.
import { writeSync } from 'node:fs';
import { setPriority } from 'node:os';
import { dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { copyMeter, freeBytesAtSync, isErrno, messageOf, systemClock } from '@idunn/kernel/trees';
import {
  distrust,
  dropIndex,
  linkTree,
  mirror,
  type PassOrders,
  type RawPath,
  rawPath,
  readable,
  readIndex,
  SYNCED_SINGLY,
  syncCopy,
  systemCalls,
  writeIndex,
} from '@idunn/stores/exact';
import { needsAnotherPass, type ServerCost } from './budget.ts';
import { isAsCopied } from './compare.ts';
import { whileFrozen } from './freeze.ts';
import { mappedInodes } from './freezer.ts';
import type { CopiedPass, CopierAnswer, CopierOrders, CopierStep } from './orders.ts';
import { roomOfTree, SPARE_BYTES, whyNoRoom } from './room.ts';

/** After this many entries or chunks, the copier checks that the daemon still lives and that the disk has room. */
const CHECK_EVERY = 64;
const POSTGRES_FILES = ['PG_VERSION', 'postmaster.pid', 'global'];

const orders = JSON.parse(await text(process.stdin)) as CopierOrders;
const { from, to, index, socket, containers, spareBytes = SPARE_BYTES } = orders;
const clock = systemClock();
const counters = { calls: 0, readBytes: 0, grownBytes: 0 };
const flaws = new Set(systemCalls() === null ? ['this Node.js cannot copy extended attributes'] : []);
const savedIndex = index === null ? undefined : readIndex(index, to);
let copiedTree = savedIndex?.top;
const written = new Set<RawPath>();
const onWritten = (path: RawPath): void => void (written.size <= SYNCED_SINGLY && written.add(path));
// Only a first copy knows beforehand how much it will read.
const meter = copyMeter('copying the data', () => (copiedTree === undefined ? roomOfTree(from) : null));

function onChunk(readBytes: number, growsBytes: number): void {
  meter(readBytes);
  counters.readBytes += readBytes;
  counters.grownBytes += growsBytes;
  if (++counters.calls % CHECK_EVERY !== 0) return;
  // Exit if the daemon has died, because the next one may write to the same copy. This also ends a freeze (C3).
  if (process.ppid !== orders.daemon) process.exit(1);
  if (counters.grownBytes > 0 && freeBytesAtSync(dirname(to)) < spareBytes)
    throw Object.assign(new Error('the disk is nearly full'), { code: 'ENOSPC' });
  counters.grownBytes = 0;
}

async function copyPass(checksCopy: boolean): Promise<CopiedPass> {
  const [beganMs, startMs] = [clock.wallMs(), clock.monotonicMs()];
  const servers: ServerCost[] = [];
  const onDirectory: PassOrders['onDirectory'] = (path, names) => {
    if (!POSTGRES_FILES.every((name) => names.includes(name))) return undefined;
    const [sinceMs, sinceBytes] = [clock.monotonicMs(), counters.readBytes];
    return () => {
      const cost = { tookMs: clock.monotonicMs() - sinceMs, readBytes: counters.readBytes - sinceBytes };
      servers.push({ path: readable(path.slice(1)), ...cost });
    };
  };

  const skipped = new Set(orders.skipped?.map((path) => rawPath(`/${path}`)));
  const passOptions = {
    beganMs,
    mapped: mappedInodes(containers),
    checksCopy,
    mayBeLinked: orders.mayBeLinked,
    skipped,
    onChunk,
    onWritten,
    onDirectory,
  };
  const { top, changes, entries, bytes, ...rest } = await mirror({ from, to, ...passOptions }, copiedTree);
  copiedTree = top;
  for (const flaw of rest.flaws) flaws.add(flaw);

  const tookMs = clock.monotonicMs() - startMs;
  const cost = { tookMs, nextMs: tookMs, servers };
  return { kind: 'copied', isWhole: changes === 0, frozenMs: 0, entries, bytes, flaws: [...flaws], ...cost };
}

/** Repeats passes while the containers run, so that little is left to copy during the freeze. */
async function approach(): Promise<CopiedPass> {
  const durationsMs: number[] = [];
  for (;;) {
    const copied = await copyPass(durationsMs.length === 0);
    durationsMs.push(copied.tookMs);
    // Without a container nothing writes, so another pass would read next to nothing.
    if (containers.length === 0) return { ...copied, nextMs: 0 };
    if (copied.isWhole || !needsAnotherPass(durationsMs)) return copied;
  }
}

/** Completes the copy. It freezes the containers for a last pass, unless a pass without a freeze is enough. */
async function finish({ limitMs, checksCopy, isNear }: CopierStep & { kind: 'finish' }): Promise<CopiedPass> {
  if (!isNear || copiedTree === undefined || containers.length === 0) {
    const copied = await copyPass(checksCopy);
    if (copied.isWhole || containers.length === 0) return { ...copied, isWhole: true };
  }

  try {
    // Return to normal priority, because the frozen containers wait for this pass.
    setPriority(0);
  } catch {
    // Without the right to raise the priority, the freeze only takes longer on a busy machine.
  }
  const { result, ...end } = await whileFrozen({ socket, containers, limitMs }, () => copyPass(false));
  return { ...result, ...end };
}

async function runOrders(): Promise<CopierAnswer> {
  if (orders.kind === 'compare')
    return {
      kind: copiedTree !== undefined && isAsCopied(orders, copiedTree, mappedInodes(containers)) ? 'same' : 'different',
    };
  if (orders.kind === 'link') {
    linkTree(from, to);
    if (orders.isDurable) syncCopy(to, null);
    return { kind: 'done' };
  }
  if (orders.kind === 'base-backup') {
    // Mark the directory as stale first. After an interruption, a snapshot must not trust the half-written copy.
    if (index !== null && copiedTree !== undefined) {
      distrust(copiedTree, rawPath(orders.path));
      await dropIndex(index);
      writeIndex(index, to, { top: copiedTree, isDurable: false });
    }
    const { takeBaseBackup } = await import('./base-backup.ts');
    return takeBaseBackup({ ...orders, onChunk }).then(() => ({ kind: 'done' }));
  }

  const noRoom = copiedTree === undefined ? whyNoRoom(orders, spareBytes) : null;
  if (noRoom !== null) return noRoom;
  if (index !== null) await dropIndex(index);
  const copied = orders.kind === 'approach' ? await approach() : await finish(orders);
  const { isDurable = false } = orders;
  if (isDurable) syncCopy(to, savedIndex?.isDurable === true ? written : null);
  if (index !== null && copiedTree !== undefined) writeIndex(index, to, { top: copiedTree, isDurable });
  return copied;
}

const answer = await runOrders().catch(
  (error: unknown): CopierAnswer =>
    isErrno(error, 'ENOSPC', 'EDQUOT')
      ? { kind: 'no-space', neededBytes: null, freeBytes: freeBytesAtSync(dirname(to)) }
      : { kind: 'failed', because: messageOf(error) },
);
writeSync(1, `${JSON.stringify(answer)}\n`);
