import { openLibc } from '../ownership/libc.ts';

const LOOK_EVERY_MS = 4_000;
/** A program is at rest while it uses less than this share of a core. Only then may it pause to collect garbage. */
const RESTING_SHARE = 0.03;
/**
 * How many checks in a row must find the program at rest. Releasing memory also drops compiled code, so it should not
 * happen in each short pause.
 */
export const LOOKS_AT_REST = 8;
/**
 * How much the memory must have grown since it was last released. With a lower threshold, the garbage of an idle
 * program would trigger a release.
 */
const GROWTH = { bytes: 3 * 1024 * 1024, share: 0.04 } as const;

/** The CPU time that a program has used so far, and its current memory. */
export interface MemoryTaken {
  readonly cpuMs: number;
  readonly residentBytes: number;
}

/** Returns a function to call every `LOOK_EVERY_MS`. It calls `release` once the program has grown and is at rest. */
export function releasingAtRest(read: () => MemoryTaken, release: () => void): () => void {
  let [lastCpuMs, baselineBytes, looksAtRest] = [read().cpuMs, 0, 0];
  return () => {
    const { cpuMs, residentBytes } = read();
    looksAtRest = cpuMs - lastCpuMs < RESTING_SHARE * LOOK_EVERY_MS ? looksAtRest + 1 : 0;
    const isResting = looksAtRest >= LOOKS_AT_REST;
    lastCpuMs = cpuMs;

    // Growth is measured from the lowest memory use since the last release.
    baselineBytes = Math.min(baselineBytes, residentBytes);
    if (!isResting || residentBytes - baselineBytes < Math.max(GROWTH.bytes, GROWTH.share * baselineBytes)) return;
    release();
    baselineBytes = read().residentBytes;
  };
}

/**
 * Makes this thread of a long-lived program give memory back after work. V8 shrinks its heap late or never, and glibc
 * keeps every free page below its highest block: after a few deployments, that is a third of the daemon's memory.
 */
export function returnSpareMemory(): void {
  const read = (): MemoryTaken => {
    const { user, system } = process.cpuUsage();
    return { cpuMs: (user + system) / 1_000, residentBytes: process.memoryUsage.rss() };
  };
  const releaseIfAtRest = releasingAtRest(read, () => {
    (collect ??= loadGc())?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
    (trim ??= loadMallocTrim())(0n);
  });
  setInterval(releaseIfAtRest, LOOK_EVERY_MS).unref();
}

let collect: NodeJS.GCFunction | undefined;
let trim: ((padBytes: bigint) => void) | undefined;

/**
 * Gets V8's `gc` function by setting `--expose-gc` briefly. If the flag stayed set, Node would compile each of its
 * built-in modules again. Threads share the flags, so the result is `undefined` if another thread has just unset it.
 */
function loadGc(): NodeJS.GCFunction | undefined {
  const v8 = process.getBuiltinModule('node:v8');
  v8.setFlagsFromString('--expose-gc');
  const gc = process.getBuiltinModule('node:vm').runInNewContext('globalThis.gc') as NodeJS.GCFunction | undefined;
  v8.setFlagsFromString('--no-expose-gc');
  return gc;
}

/** Returns `malloc_trim`. Only glibc has it, so elsewhere the returned function does nothing. */
function loadMallocTrim(): (padBytes: bigint) => void {
  try {
    const calls = openLibc({ malloc_trim: { arguments: ['uint64'], return: 'int32' } });
    return (calls as { malloc_trim: (padBytes: bigint) => void } | null)?.malloc_trim ?? (() => undefined);
  } catch {
    return () => undefined;
  }
}
