// The process that copies a project's data. It takes one step's orders on stdin, and answers on stdout.
import { existsSync, linkSync, writeSync } from 'node:fs';
import { setPriority } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { copyMeter, freeBytesAtSync, isErrno, messageOf, systemClock } from '@idunn/kernel/trees';
import {
  canClone,
  distrust,
  dropIndex,
  editedInLayers,
  INDEX_FILE,
  indexIn,
  isInFolders,
  linkedIn,
  linkTree,
  mirror,
  OUTSIDE,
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
import { OutsideCopy } from '../outside/copy.ts';
import { needsAnotherPass, type ServerCost } from './budget.ts';
import { isAsCopied } from './compare.ts';
import { isLarge, sizesIn, unfitFolders } from './folders/survey.ts';
import { whileFrozen } from './freeze.ts';
import { inodesOpenForWriting, mappedInodes } from './freezer.ts';
import type { CopiedPass, CopierAnswer, CopierOrders, CopierStep } from './orders.ts';
import { roomOfTree, roomToGrowAt, SPARE_BYTES, whyNoRoom } from './room.ts';

/** After this many entries or chunks, the copier checks that the daemon still lives and that the disk has room. */
const CHECK_EVERY = 64;
/** The most files that an answer names as changed in place. */
const EDITED_NAMED = 1_000;
/** About how long it takes to look at one linked file. */
const LOOK_MS = 0.005;
const POSTGRES_FILES = ['PG_VERSION', 'postmaster.pid', 'global'];

const orders = JSON.parse(await text(process.stdin)) as CopierOrders;
const { from, to, index, socket, containers } = orders;
// A snapshot stays, so it leaves the apps room to grow. Its last pass must not fail for that, because visitors wait.
const isGrowingSnapshot = orders.mayBeLinked === true && orders.kind === 'approach';
const { spareBytes = isGrowingSnapshot ? roomToGrowAt(dirname(to)) : SPARE_BYTES } = orders;
const clock = systemClock();
const counters = { calls: 0, readBytes: 0, grownBytes: 0 };
const flaws = new Set(systemCalls() === null ? ['this Node.js cannot copy extended attributes'] : []);
const savedIndex = index === null || orders.kind === 'find-edited' ? undefined : readIndex(index, to);
const apartIn = orders.linking?.apartIn;
// The index counts on the links, which somebody may have deleted to make room.
const lacksLinks = apartIn !== undefined && orders.linking?.rules.linked.length !== 0 && !existsSync(apartIn);
let copiedTree = lacksLinks ? undefined : savedIndex?.top;
const written = new Set<RawPath>();
const onWritten = (path: RawPath): void => void (written.size <= SYNCED_SINGLY && written.add(path));
const snapshot = orders.leavesLinked === true ? indexIn(dirname(from)) : undefined;
const leftOut = snapshot && new Map([...linkedIn(snapshot)].map(({ path, files }) => [path, files]));
const outside = Array.isArray(orders.outside) ? new OutsideCopy(orders, orders.outside) : null;
const skipsOutside: PassOrders['leftOut'] = {
  get: (path) =>
    path === '' ? { has: (name) => name === OUTSIDE || leftOut?.get('')?.has(name) === true } : leftOut?.get(path),
};
const hardLinked = orders.linking?.hardLinked ?? [];
const otherCopies = orders.linking?.otherCopies.filter((data) => data !== (apartIn ?? to)) ?? [];
const links = {
  rules: orders.linking?.rules,
  hardLinked,
  large: [] as RawPath[],
  edited: [] as RawPath[],
  isClone: false,
};
// Only a first copy knows beforehand how much it will read.
const meter = copyMeter('copying the data', () =>
  copiedTree === undefined ? roomOfTree(from, { rules: links.rules, leftOut }) : null,
);

/** Adds the large folders to those that are linked, and finds those of which no copy fits. A copy does that once. */
function chooseLinks(): void {
  if (orders.linking === undefined) return;
  const isFirstStep = orders.kind === 'approach' && orders.isNear !== true;
  const { rules: known, candidates } = orders.linking;
  links.large = isFirstStep ? candidates.filter((folder) => isLarge(from, folder, known)) : [];
  const rules = { ...known, linked: [...known.linked, ...links.large] };
  links.rules = rules.linked.length === 0 ? undefined : rules;
  links.isClone = rules.linked.length > 0 && canClone(from, dirname(from));
  // A folder that has its copy is not measured again. If that outgrows the disk, the next try has no index.
  const mayChange = copiedTree === undefined || (isFirstStep && links.large.length + hardLinked.length > 0);
  if (links.rules === undefined || links.isClone) links.hardLinked = [];
  else if (mayChange)
    links.hardLinked = unfitFolders({
      data: from,
      rules,
      copies: [apartIn ?? to, ...otherCopies],
      usableBytes: freeBytesAtSync(dirname(from)) - roomToGrowAt(dirname(from)),
      restBytes: () => roomOfTree(from, { rules }),
    });
}

/** Whether a linked folder has copies or clones. Unlike hard links, those lack a later write in place. */
const hasCopiedFolders = (): boolean =>
  links.rules?.linked.some((folder) => !isInFolders(links.hardLinked, folder)) ?? false;

/**
 * For an undo over the live data. A live file may have links in backups and in a rehearsal's copy, which would keep its
 * room if it were replaced. So it is overwritten, unless it is one of the `linked` files or has served another name.
 */
function overwritable(linked: NonNullable<typeof leftOut>): (inode: number) => boolean {
  const taken = new Set([...linked.values()].flatMap((files) => [...files.values()].map(({ inode }) => inode)));
  return (inode) => taken.size < taken.add(inode).size;
}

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

/** Nothing writes during a pass that `isLast`, so that pass makes the copy whole. */
async function copyPass(checksCopy: boolean, isLast = containers.length === 0): Promise<CopiedPass> {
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
  const { rules, isClone } = links;
  // A rehearsal can do without the last seconds' writes in place. A snapshot cannot, and must know of each.
  const needsEach = hasCopiedFolders() && apartIn === undefined;
  const looksAtEach = checksCopy ? hasCopiedFolders() || apartIn === undefined : isLast && needsEach;
  const passOptions = {
    links: rules && {
      rules,
      isClone,
      hardLinked: links.hardLinked,
      otherCopies,
      looksAtEach,
      open: inodesOpenForWriting(containers),
      apartIn,
    },
    leftOut: orders.outside === undefined ? leftOut : skipsOutside,
    mayOverwrite: leftOut && overwritable(leftOut),
    beganMs,
    mapped: mappedInodes(containers),
    checksCopy,
    mayBeLinked: orders.mayBeLinked,
    writtenIn: orders.writtenIn,
    skipped,
    onChunk,
    onWritten,
    onDirectory,
  };
  const own = await mirror({ from, to, ...passOptions }, copiedTree);
  copiedTree = own.top;
  links.edited.push(...own.edited.slice(0, EDITED_NAMED));
  // The places come after the volumes, because a database in a volume refers to the uploads in a folder.
  const { mapped, mayBeLinked } = passOptions;
  const parts = [
    own,
    ...(outside ? [await outside.pass({ beganMs, mapped, checksCopy, mayBeLinked, onChunk, onWritten })] : []),
  ];
  const sum = (key: 'changes' | 'entries' | 'bytes'): number => parts.reduce((all, part) => all + part[key], 0);
  const [changes, entries, bytes, { linkedBytes }] = [sum('changes'), sum('entries'), sum('bytes'), own];
  for (const flaw of parts.flatMap((part) => part.flaws)) flaws.add(flaw);

  const tookMs = clock.monotonicMs() - startMs;
  const isPartial = needsEach && !looksAtEach;
  const cost = { tookMs, nextMs: tookMs + (isPartial ? entries * LOOK_MS : 0), servers };
  const size = { entries, bytes, linkedBytes };
  return { kind: 'copied', isWhole: changes === 0 && !isPartial, frozenMs: 0, ...size, flaws: [...flaws], ...cost };
}

/** Repeats passes while the containers run, so that little is left to copy during the freeze. */
async function approach(isNear = false): Promise<CopiedPass> {
  const durationsMs: number[] = [];
  for (;;) {
    const checksCopy = durationsMs.length === 0 && !(isNear && copiedTree !== undefined);
    const copied = await copyPass(checksCopy);
    durationsMs.push(copied.tookMs);
    // Without a container nothing writes, so another pass would read next to nothing.
    if (containers.length === 0) return { ...copied, nextMs: 0 };
    // A pass that has looked at each linked file says nothing about the length of the freeze, which skips those.
    const isMeasured = !checksCopy || copied.linkedBytes === 0 || (hasCopiedFolders() && copied.isWhole);
    if ((copied.isWhole && isMeasured) || !needsAnotherPass(durationsMs)) return copied;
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
  const { result, ...end } = await whileFrozen({ socket, containers, limitMs }, () => copyPass(false, true));
  return { ...result, ...end };
}

async function runOrders(): Promise<CopierAnswer> {
  if (orders.kind === 'compare') {
    const mapped = mappedInodes(containers);
    const isSame = copiedTree !== undefined && isAsCopied(orders, copiedTree, mapped);
    return { kind: isSame && outside?.isCurrent(mapped) !== false ? 'same' : 'different' };
  }
  if (orders.kind === 'link') {
    linkTree(from, to);
    const [indexFile, linkedIndex] = [join(dirname(from), INDEX_FILE), join(dirname(to), INDEX_FILE)];
    if (existsSync(indexFile)) linkSync(indexFile, linkedIndex);
    if (orders.isDurable) syncCopy(to, null);
    return { kind: 'done' };
  }
  if (orders.kind === 'find-edited')
    return { kind: 'edited', paths: [...editedInLayers(to, from)].slice(0, EDITED_NAMED) };
  if (orders.kind === 'base-backup') {
    // Mark the directory as stale first. After an interruption, a snapshot must not trust the half-written copy.
    if (index !== null && copiedTree !== undefined) {
      distrust(copiedTree, rawPath(orders.path));
      await dropIndex(index);
      await writeIndex(index, to, { top: copiedTree, isDurable: false });
    }
    const { takeBaseBackup } = await import('./base-backup.ts');
    return takeBaseBackup({ ...orders, onChunk }).then(() => ({ kind: 'done' }));
  }

  chooseLinks();
  const noRoom = copiedTree === undefined ? whyNoRoom(orders, spareBytes, { rules: links.rules, leftOut }) : null;
  if (noRoom !== null) return noRoom;
  if (index !== null) await dropIndex(index);
  await outside?.begin();
  const copied = orders.kind === 'approach' ? await approach(orders.isNear) : await finish(orders);
  const { isDurable = false } = orders;
  if (isDurable) syncCopy(to, savedIndex?.isDurable === true && outside?.isUnsynced !== true ? written : null);
  await outside?.end(isDurable);
  if (index === null || copiedTree === undefined) return copied;
  await writeIndex(index, to, { top: copiedTree, isDurable }, isDurable && copied.linkedBytes > 0);
  const { rules, ...found } = links;
  const { user, system } = process.cpuUsage();
  return {
    ...copied,
    cpuMs: (user + system) / 1_000,
    folders: { ...found, sizes: sizesIn(copiedTree, rules?.linked ?? []) },
  };
}

const answer = await runOrders().catch(
  (error: unknown): CopierAnswer =>
    isErrno(error, 'ENOSPC', 'EDQUOT')
      ? { kind: 'no-space', neededBytes: null, freeBytes: freeBytesAtSync(dirname(to)) }
      : { kind: 'failed', because: messageOf(error) },
);
writeSync(1, `${JSON.stringify(answer)}\n`);
