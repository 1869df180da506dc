import { type Claim, isSameRun, type Run } from '@idunn/region';
import { type Dated, nameOf } from '../world/ledger.ts';
import type { RegionViolation } from './violation.ts';

/** Checks that a service never runs on two machines at once, and runs only in the boot that its claim names (R1). */
export function* oneWriter(facts: readonly Dated[]): Iterable<RegionViolation> {
  const running = new Map<string, Run>();
  let home: Run | null = null;
  for (const fact of facts) {
    const { kind, atMs } = fact;
    if (kind === 'stopped') running.delete(nameOf(fact.run));
    if (kind === 'started') running.set(nameOf(fact.run), fact.run);
    if (kind === 'claim') home = fact.claim.home;
    if (kind !== 'started' && kind !== 'claim') continue;
    if (running.size > 1) yield { of: 'one-writer', atMs, detail: `it runs on ${[...running.keys()].join(' and ')}` };
    for (const [name, run] of running) {
      if (!isSameRun(run, home)) yield { of: 'one-home', atMs, detail: `it runs on ${name}, which is not its home` };
    }
  }
}

/**
 * Checks that a home loses its claim only by releasing it, by an end proof for exactly its boot, or by silence where
 * the operator has allowed that (R2).
 */
export function* takes(facts: readonly Dated[]): Iterable<RegionViolation> {
  const ended = new Set<string>();
  const proven = new Set<string>();
  let before: Claim | null = null;
  for (const fact of facts) {
    if (fact.kind === 'run-ended') ended.add(nameOf(fact.run));
    if (fact.kind === 'proof') {
      proven.add(nameOf(fact.of));
      if (!ended.has(nameOf(fact.of))) yield { of: 'proof', atMs: fact.atMs, detail: `${nameOf(fact.of)} still runs` };
    }
    if (fact.kind !== 'claim') continue;
    const reason = whyNot(before, fact.claim, fact.by, { ended, proven });
    if (reason !== null) yield { of: 'take', atMs: fact.atMs, detail: `${nameOf(fact.by)} ${reason}` };
    before = fact.claim;
  }
}

/** Why a run may not replace one claim by another; `null` if it may. */
export function whyNot(
  before: Claim | null,
  after: Claim,
  by: Run,
  runs: { readonly ended: ReadonlySet<string>; readonly proven: ReadonlySet<string> },
): string | null {
  if (after.home !== null && !isSameRun(after.home, by)) return 'names another run as home';
  if (before === null) return null;
  if (after.stamp === before.stamp) return isSameRun(before.home, by) ? null : 'changes a claim that is not its own';
  if (after.stamp !== before.stamp + 1) return `goes from stamp ${before.stamp} to ${after.stamp}`;
  if (before.home === null) return null;

  // From here on, the writer takes the claim from a home that has not released it.
  const home = nameOf(before.home);
  const isFenceEnough = before.needs.failsOverOnSilence && before.wanted === 'running' && before.pinned === undefined;
  const hasNoWriter = before.needs.isSite && before.wanted !== 'held';
  if ((isFenceEnough || hasNoWriter) && after.source?.how === 'fenced') return null;
  if (!runs.ended.has(home)) return `takes from ${home}, which still runs`;
  if (before.home.member === by.member) return null;
  if (before.wanted === 'held') return 'takes a service that is held';
  return runs.proven.has(home) ? null : `takes from ${home} without a proof of its end`;
}

/** Checks that only the home of a stamp uploads to that stamp's path in the bucket (R3). */
export function* onePath(facts: readonly Dated[]): Iterable<RegionViolation> {
  const homes = new Map<number, Run>();
  for (const fact of facts) {
    if (fact.kind === 'claim' && fact.claim.home !== null) homes.set(fact.claim.stamp, fact.claim.home);
    if (fact.kind !== 'uploaded' || isSameRun(fact.run, homes.get(fact.stamp) ?? null)) continue;
    yield { of: 'one-path', atMs: fact.atMs, detail: `${nameOf(fact.run)} writes beneath stamp ${fact.stamp}` };
  }
}
