import { sealedFor } from '../world/sources.ts';
import type { World } from '../world/world.ts';
import type { Violation } from './types.ts';

/**
 * Checks I1 and I7 for gated programs, which do not compare the lease row when they write. Such a program may run only
 * after its gate was opened and its build has passed a rehearsal. The lease must name it, and no other process of its
 * target may run.
 */
export function gated(world: World): readonly Violation[] {
  return [...ranWithoutSoleLease(world), ...startedUnrehearsed(world)];
}

function ranWithoutSoleLease(world: World): readonly Violation[] {
  const rows = new Map<string, string | null>();
  const violations: Violation[] = [];
  for (const entry of world.ledger.entries) {
    if (entry.kind === 'row') rows.set(entry.store, entry.activation);
    if (entry.kind !== 'ran' || !entry.granted) continue;
    const { activation, atMs } = entry;
    const target = world.activations.get(activation)?.target ?? '';
    const wrongRow = [...rows].find(([store, holder]) => store === `${target}/lease` && holder !== activation);
    if (wrongRow !== undefined) {
      violations.push({
        of: 'I1',
        atMs,
        detail: `${activation} ran while ${wrongRow[0]} names ${wrongRow[1] ?? 'nobody'}`,
      });
    }
    if (entry.beside.length > 0) {
      violations.push({ of: 'I1', atMs, detail: `${activation} ran beside ${entry.beside.join(' and ')}` });
    }
  }
  return violations;
}

function startedUnrehearsed(world: World): readonly Violation[] {
  const rehearsed = world.ledger.of('rehearsed').filter(({ passed }) => passed);
  return world.ledger.of('started').flatMap(({ atMs, activation }): Violation[] => {
    const process = world.processes.get(activation);
    if (process === undefined || process.gate === 'none') return [];
    const revision = world.projections.get(process.activation.incarnation)?.expected.revision ?? '';
    const plan = world.plans.get(revision);
    // The process's Expected was withdrawn since, so its plan can no longer be looked up. The process was checked
    // separately when it started.
    if (plan === undefined) return [];
    const { release } = sealedFor(plan);
    const wasRehearsed = rehearsed.some((rehearsal) => rehearsal.release === release && rehearsal.atMs <= atMs);
    return wasRehearsed ? [] : [{ of: 'I7', atMs, detail: `${activation} was started and its build never rehearsed` }];
  });
}
