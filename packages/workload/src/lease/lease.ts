/**
 * What this program knows about its permission to write. This alone permits nothing: each write still compares the row
 * in its own transaction (I1). The transitions are pure.
 */
export type Lease =
  /**
   * The program may not write. Only a grant above `floor` changes that, because the row or a later grant has ruled out
   * lower epochs (I1, I5).
   */
  | { readonly kind: 'none'; readonly floor: number }
  | { readonly kind: 'writing'; readonly epoch: number }
  /** The program was asked to give up the lease. It resumes only if the row, read again, still names it. */
  | {
      readonly kind: 'relinquished';
      readonly epoch: number;
      /** Request id of the newest `relinquish`. */
      readonly by: string;
      /**
       * When the program stops waiting for the handover and rereads the row, in monotonic time. `null` means no limit.
       */
      readonly termEndsAtMs: number | null;
    };

export const NO_LEASE: Lease = { kind: 'none', floor: 0 };

export type GrantAnswer =
  | { readonly kind: 'take'; readonly next: Lease }
  /** The program already writes under this epoch. A restarted daemon repeats its grant. */
  | { readonly kind: 'repeat' }
  /** The grant repeats a relinquished epoch. As after a withdrawal, the program resumes if the row still names it. */
  | { readonly kind: 'resume' }
  | { readonly kind: 'stale'; readonly floor: number };

/** A grant counts only when its epoch is above everything that this program has held or seen refused (I5). */
export function onGrant(lease: Lease, epoch: number): GrantAnswer {
  const floor = lease.kind === 'none' ? lease.floor : lease.epoch;
  if (epoch > floor) return { kind: 'take', next: { kind: 'writing', epoch } };
  if (lease.kind === 'none' || epoch < lease.epoch) return { kind: 'stale', floor };
  return { kind: lease.kind === 'writing' ? 'repeat' : 'resume' };
}

/** Relinquishing an epoch that is not held changes nothing. A repeat uses the newest id and term. */
export function onRelinquish(
  lease: Lease,
  request: { readonly epoch: number; readonly by: string; readonly termEndsAtMs: number | null },
): Lease {
  if (lease.kind === 'none' || request.epoch !== lease.epoch) return lease;
  return { kind: 'relinquished', ...request };
}

/** Whether a `withdraw` refers to the current relinquish. */
export const isWithdrawn = (lease: Lease, relinquishId: string): boolean =>
  lease.kind === 'relinquished' && lease.by === relinquishId;

export const isTermOver = (lease: Lease, nowMs: number): boolean =>
  lease.kind === 'relinquished' && lease.termEndsAtMs !== null && nowMs >= lease.termEndsAtMs;

/**
 * Resumes writing, after a read of the row inside a write transaction has shown that it still names this activation.
 */
export const onStillNamed = (lease: Lease): Lease =>
  lease.kind === 'relinquished' ? { kind: 'writing', epoch: lease.epoch } : lease;

/** Ends the lease, because the row named another activation. This is final until a higher epoch is granted (I1). */
export function onRowRefused(lease: Lease, epoch: number): Lease {
  const highestEpoch = lease.kind === 'none' ? lease.floor : lease.epoch;
  return highestEpoch > epoch ? lease : { kind: 'none', floor: epoch };
}

/** The epoch that the program writes under, `null` while it may not write. */
export const writingEpoch = (lease: Lease): number | null => (lease.kind === 'writing' ? lease.epoch : null);
