import { commitOf } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import type { Violation } from './types.ts';

/** What is guaranteed from one ledger entry on: while a command is in progress, and once it has ended. */
export interface Promised {
  /** The index of the first ledger entry to which the guarantee applies. */
  readonly from: number;
  /** The fewest members that the route may have. */
  readonly atLeast: number;
  /** The ref that each replica runs in the end; `null` where the command may fail. */
  readonly refs: readonly string[] | null;
}

/**
 * Checks that the route never has fewer members than promised, that each member was Ready, and that no process is
 * stopped while the route leads to it.
 */
export function keptServing(world: World, { from, atLeast }: Promised): readonly Violation[] {
  const violations: Violation[] = [];
  const ready = new Set<string>();
  let members: readonly string[] = [];
  world.ledger.entries.forEach((entry, index) => {
    const report = (detail: string): void =>
      void (index >= from && violations.push({ of: 'replicas', atMs: entry.atMs, detail }));
    if (entry.kind === 'ready') ready.add(entry.incarnation);
    if (entry.kind === 'ended' && entry.asked && members.includes(entry.activation)) {
      report(`${entry.activation} was stopped while the route led to it`);
    }
    if (entry.kind !== 'routed') return;
    members = entry.activations;
    if (members.length < atLeast) report(`${members.length} members, and ${atLeast} were promised`);
    const neverReady = members.find((id) => !ready.has(world.activations.get(id)?.incarnation ?? ''));
    if (neverReady !== undefined) report(`${neverReady} got requests, and its incarnation was never Ready`);
  });
  return violations;
}

/** Checks that exactly the promised replicas run, and that the route leads to each of them and to no other. */
export function converged(world: World, target: string, { refs }: Promised): readonly Violation[] {
  const living = [...world.processes.values()].filter(({ alive }) => alive);
  const routed = (world.route(target)?.members ?? []).map(({ activation }) => activation);
  const runningCommits = living.map(
    ({ activation }) => world.projections.get(activation.incarnation)?.expected.revision ?? '',
  );
  const differ = (actual: readonly string[], expected: readonly string[]) =>
    actual.toSorted().join() !== expected.toSorted().join();

  const problems = [
    ...(differ(
      routed,
      living.map(({ id }) => id),
    )
      ? [`${living.length} run, and the route has ${routed.join()}`]
      : []),
    ...(refs !== null &&
    differ(
      runningCommits,
      refs.map((ref) => commitOf(target, ref)),
    )
      ? [`${runningCommits.map((commit) => world.refs.get(commit)).join()} run, and not ${refs.join()}`]
      : []),
  ];
  return problems.map((detail) => ({ of: 'replicas', atMs: world.time.nowMs, detail }));
}
