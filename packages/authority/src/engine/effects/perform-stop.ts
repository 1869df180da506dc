import { type Outcome, ok } from '@idunn/kernel';
import type { EffectOf, NextBuild } from '../../decisions/steps/effects.ts';
import type { NextLaunch, StopAnswer } from '../../ports/workload-port.ts';
import type { Performing } from './performing.ts';
import { launchedPlanOf } from './secret-values.ts';

const NOTHING_RUNS: StopAnswer = { kind: 'gone', proof: 'tree-empty', forced: false };

export async function endProcess(context: Performing, effect: EffectOf<'end-process'>): Promise<Outcome<StopAnswer>> {
  const { machine, target } = context;
  const { workload } = machine;
  const found = effect.handle === null ? await workload.find(target, effect.activation) : null;
  if (found?.kind === 'absent') return ok(NOTHING_RUNS);
  if (found?.kind === 'unknown') {
    const isParentGone = (await workload.isParentGone?.(target, effect.activation)) === true;
    return ok(isParentGone ? { kind: 'parent-gone' } : { kind: 'unknown', because: found.because });
  }
  const handle = effect.handle ?? found?.value;
  if (handle === undefined) throw new Error('a process without a handle cannot be stopped');
  // Leave out the third argument, because a call to an agent accepts no extra argument, even an undefined one.
  if (effect.next === undefined) return ok(await workload.stop(handle, effect.graceMs));
  return ok(await workload.stop(handle, effect.graceMs, await nextLaunch(context, effect)));
}

export async function stopKept(context: Performing, effect: EffectOf<'stop-kept'>): Promise<Outcome<StopAnswer>> {
  const { machine, target } = context;
  const next = await nextLaunch(context, effect);
  const stopped = (await machine.workload.stopKept?.(target, effect.graceMs, next)) ?? NOTHING_RUNS;
  if (stopped.kind !== 'gone' || !effect.isFinal) return ok(stopped);
  return ok((await machine.workload.removeStopped?.(target)) ?? stopped);
}

async function nextLaunch(context: Performing, { next }: NextBuild): Promise<NextLaunch | undefined> {
  if (next === undefined) return undefined;
  const { launch, state } = await launchedPlanOf(context, next);
  return { target: context.target, release: next.release, launch, state };
}
