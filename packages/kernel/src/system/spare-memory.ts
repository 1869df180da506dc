import { openLibc } from '../ownership/libc.ts';

const LOOK_EVERY_MS = 4_000;
/** A program rests while it takes less than this share of a core. Only then may it pause to collect. */
const RESTING_SHARE = 0.03;
/** A release also drops compiled code, which a program would miss after each short pause in its work. */
export const LOOKS_AT_REST = 8;
/** What must have been added since the last release. With less, the garbage of an idle program would cause one. */
const GROWTH = { bytes: 3 * 1024 * 1024, share: 0.04 } as const;

/** What a program has taken so far. */
export interface MemoryTaken {
  readonly cpuMs: number;
  readonly residentBytes: number;
}

/** Answers a function to call at each look. It calls `release` once the program has grown and come to rest. */
export function releasingAtRest(read: () => MemoryTaken, release: () => void): () => void {
  let [lastCpuMs, keptBytes, looksAtRest] = [read().cpuMs, 0, 0];
  return () => {
    const { cpuMs, residentBytes } = read();
    looksAtRest = cpuMs - lastCpuMs < RESTING_SHARE * LOOK_EVERY_MS ? looksAtRest + 1 : 0;
    const isResting = looksAtRest >= LOOKS_AT_REST;
    lastCpuMs = cpuMs;
    keptBytes = Math.min(keptBytes, residentBytes);
    if (!isResting || residentBytes - keptBytes < Math.max(GROWTH.bytes, GROWTH.share * keptBytes)) return;
    release();
    keptBytes = read().residentBytes;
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
  const look = releasingAtRest(read, () => {
    (collect ??= collector())?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
    (trim ??= trimmer())(0n);
  });
  setInterval(look, LOOK_EVERY_MS).unref();
}

let collect: NodeJS.GCFunction | undefined;
let trim: ((padBytes: bigint) => void) | undefined;

/**
 * The flag is taken back, because with other flags than its own Node compiles each of its modules anew. Threads share
 * the flags, so there is no answer if another has just taken it back.
 */
function collector(): NodeJS.GCFunction | undefined {
  const v8 = process.getBuiltinModule('node:v8');
  v8.setFlagsFromString('--expose-gc');
  const gc = process.getBuiltinModule('node:vm').runInNewContext('globalThis.gc') as NodeJS.GCFunction | undefined;
  v8.setFlagsFromString('--no-expose-gc');
  return gc;
}

/** Only glibc has the call. */
function trimmer(): (padBytes: bigint) => void {
  try {
    const calls = openLibc({ malloc_trim: { arguments: ['uint64'], return: 'int32' } });
    return (calls as { malloc_trim: (padBytes: bigint) => void } | null)?.malloc_trim ?? (() => undefined);
  } catch {
    return () => undefined;
  }
}
