/** A row of the application's table. `atMs` is the machine's monotonic clock, read under SQLite's write lock. */
export interface Write {
  readonly id: string;
  readonly version: number;
  readonly atMs: number;
}

export interface Verdict {
  /** From the old version's last write to the new one's first; 0 where they overlap. */
  readonly gapMs: number;
  /** The longest time between two commits of either version, from the command on. */
  readonly pauseMs: number;
  /** Writes of the old version after the new one's first. */
  readonly lateWrites: number;
  readonly lost: number;
  readonly doubled: number;
}

/** Each version must have written this much, or the deployment was not under load. */
export const LEAST_WRITES = 100;

/** Judges one deployment to `version` from the database's rows, in the order of their commits. */
export function judge(
  writes: readonly Write[],
  acked: readonly { readonly id: string }[],
  { version, begunMs }: { readonly version: number; readonly begunMs: number },
): Verdict {
  const isNew = (write: Write): boolean => write.version === version;
  const [old, fresh] = [writes.filter((write) => !isNew(write)), writes.filter(isNew)];
  if (Math.min(old.length, fresh.length) < LEAST_WRITES) {
    throw new Error(`too little was written: ${old.length} rows by the old version, ${fresh.length} by the new one`);
  }
  const ids = new Set(writes.map(({ id }) => id));
  const pauses = writes.map(({ atMs }, at) => (atMs < begunMs ? 0 : atMs - (writes[at - 1]?.atMs ?? atMs)));
  return {
    gapMs: Math.max(0, (fresh[0]?.atMs ?? 0) - (old.at(-1)?.atMs ?? 0)),
    pauseMs: pauses.reduce((longest, pause) => Math.max(longest, pause)),
    lateWrites: old.length - writes.findIndex(isNew),
    lost: acked.filter(({ id }) => !ids.has(id)).length,
    doubled: writes.length - ids.size,
  };
}
