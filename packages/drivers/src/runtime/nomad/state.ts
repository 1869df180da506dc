// Interprets Nomad's answers about a job: whether its program is starting, running or has ended, and why.

import { constants } from 'node:os';
import type { Exit } from '@idunn/authority';
import { z } from 'zod';
import type { ManagedState } from '../supervisor/manager.ts';
import type { StarterReceipt } from './orders.ts';

const event = z.object({ Type: z.string(), DisplayMessage: z.string(), ExitCode: z.int(), Signal: z.int() });
const allocation = z.object({
  ID: z.string(),
  ClientStatus: z.string(),
  TaskStates: z.record(z.string(), z.object({ Events: z.array(event).nullable() })).nullable(),
});
const counts = z.record(z.string(), z.int()).nullable();
const failure = z.object({
  ConstraintFiltered: counts,
  DimensionExhausted: counts,
  QuotaExhausted: z.array(z.string()).nullable(),
});

/** The parts of Nomad's answers that are read. */
export const ANSWERS = {
  job: z.object({ ID: z.string(), Version: z.int(), Stop: z.boolean() }),
  allocations: z.array(allocation),
  evaluations: z.array(z.object({ FailedTGAllocs: z.record(z.string(), failure).nullish() })),
};
type Answered<Name extends keyof typeof ANSWERS> = z.infer<(typeof ANSWERS)[Name]>;
type Allocation = z.infer<typeof allocation>;

const isOver = ({ ClientStatus }: Allocation): boolean => ['complete', 'failed', 'lost'].includes(ClientStatus);
const eventsOf = ({ TaskStates }: Allocation) => Object.values(TaskStates ?? {}).flatMap(({ Events }) => Events ?? []);

/**
 * The state of a job's program. The receipt names the allocation that consumed the start orders, and only that
 * allocation's first run counts. The receipt may appear before Nomad reports the allocation as running.
 */
export function stateOf(
  job: Answered<'job'>,
  allocations: readonly Allocation[],
  receipt: StarterReceipt | null,
): ManagedState {
  if (receipt === null)
    return job.Stop || allocations.some(isOver) ? { kind: 'ended', exit: null } : { kind: 'starting' };
  const started = allocations.find(({ ID }) => ID === receipt.allocation);
  const exit = started === undefined ? null : exitOf(started);
  if (started === undefined || exit !== null || isOver(started)) return { kind: 'ended', exit };
  const changed = job.Version === 0 ? null : `its job was ${job.Stop ? 'stopped' : 'changed'} (version ${job.Version})`;
  return { kind: 'running', pid: receipt.pid, run: started.ID, unit: job.ID, changed };
}

function exitOf(started: Allocation): Exit | null {
  const ended = eventsOf(started).find(({ Type }) => Type === 'Terminated');
  // Nomad says -1 when it lost sight of the process.
  if (ended === undefined || ended.ExitCode < 0) return null;
  const signal = Object.entries(constants.signals).find(([, number]) => number === ended.Signal)?.[0] ?? null;
  return { code: signal === null ? ended.ExitCode : null, signal };
}

/** Nomad's reason for a failed placement, or `null`. */
export function whyUnplaced(evaluations: Answered<'evaluations'>): string | null {
  const [failed] = evaluations.flatMap(({ FailedTGAllocs }) => Object.values(FailedTGAllocs ?? {}));
  if (failed === undefined) return null;
  const exhausted = [...Object.keys(failed.DimensionExhausted ?? {}), ...(failed.QuotaExhausted ?? [])];
  if (exhausted.length > 0) return `resources exhausted: ${exhausted.join(', ')}`;
  return `no node is left: ${Object.keys(failed.ConstraintFiltered ?? {}).join(', ') || 'none is eligible'}`;
}

/** Nomad's reason for a stopped allocation, or `null`. */
export function whyEnded(allocations: readonly Allocation[]): string | null {
  const ended = allocations.find(isOver);
  if (ended === undefined) return null;
  const causes = eventsOf(ended).filter(({ Type }) => /Fail|Terminated|Killing/.test(Type));
  return causes.map(({ Type, DisplayMessage }) => `${Type}: ${DisplayMessage}`).join('; ') || ended.ClientStatus;
}
