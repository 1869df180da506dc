import type { EnginePorts } from '@idunn/authority';
import { ALONE, diesOnce, GATED } from '../scenario.ts';
import type { Mutant } from './mutant.ts';

/** Assumes that the whole process tree is gone once the launched process has exited. */
const byTheParentAlone = (ports: EnginePorts): EnginePorts => ({
  ...ports,
  workload: {
    ...ports.workload,
    stop: async (handle, graceMs) =>
      (await ports.workload.observe(handle, 'sha256:any')).kind === 'absent'
        ? { kind: 'gone', proof: 'tree-empty', forced: false }
        : ports.workload.stop(handle, graceMs),
  },
});

/** Broken variants that leave part of a process tree running. */
export const TREES_MUTANTS: readonly Mutant[] = [
  {
    name: 'forgets what a dead program forked',
    breaks: 'I1',
    scenario: diesOnce('forks-a-writer', GATED),
    ports: byTheParentAlone,
  },
  {
    name: 'starts it beside a child of what it excludes',
    breaks: 'apart',
    scenario: diesOnce('forks-a-writer', ALONE),
    ports: byTheParentAlone,
  },
];
