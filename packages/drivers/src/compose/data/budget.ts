// Decides how long containers may be frozen for a copy of their data, and how the copy stays within that time.

export const FREEZE_BUDGET_MS = 1_000;
/** After a pass shorter than this, another pass would gain nothing. */
const SHORT_PASS_MS = 200;
const PASSES_LIMIT = 5;
/**
 * Only a server of at least this size is copied by pg_basebackup. A smaller server is quick to compare, so a slow pass
 * means a busy machine, where pg_basebackup would be slow too.
 */
const LARGE_SERVER_BYTES = 128 * 1_024 ** 2;

/** What a pass spent on the data directory of a running PostgreSQL. */
export interface ServerCost {
  /** The server's data directory, relative to the project's data. */
  readonly path: string;
  readonly tookMs: number;
  readonly readBytes: number;
}

export interface PassCost {
  readonly tookMs: number;
  readonly servers: readonly ServerCost[];
}

/** Passes go on while each is clearly shorter than the one before. */
export function needsAnotherPass(durationsMs: readonly number[]): boolean {
  // Only a second pass can find that nothing changes. That spares the copy its last step, and so a process.
  if (durationsMs.length === 1) return true;
  const [last = Number.POSITIVE_INFINITY, before = Number.POSITIVE_INFINITY] = durationsMs.toReversed();
  return durationsMs.length < PASSES_LIMIT && last > SHORT_PASS_MS && last <= before * 0.7;
}

/**
 * Chooses the servers to copy by pg_basebackup, so that the freeze fits its budget. It assumes that the frozen pass
 * will take about as long as the last pass.
 */
export function planFreeze({ tookMs, servers }: PassCost): { expectedMs: number; selfCopying: readonly string[] } {
  const plan = { expectedMs: tookMs, selfCopying: [] as string[] };
  for (const server of servers.toSorted((a, b) => b.tookMs - a.tookMs)) {
    if (plan.expectedMs <= FREEZE_BUDGET_MS || server.readBytes < LARGE_SERVER_BYTES) continue;
    plan.expectedMs -= server.tookMs;
    plan.selfCopying.push(server.path);
  }
  return plan;
}

/** The deadline of a freeze (C3). It leaves room for a loaded machine. */
export const freezeLimitMs = (expectedMs: number): number => Math.min(300_000, Math.max(20_000, 4 * expectedMs));
