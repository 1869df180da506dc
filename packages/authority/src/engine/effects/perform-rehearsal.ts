import { withRehearsalTime } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import type { EffectOf, EffectResult } from '../../decisions/steps/effects.ts';
import type { RehearsalPass } from '../../ports/workload-port.ts';
import { withReplay } from './perform-replay.ts';
import { type Performing, unfit } from './performing.ts';
import { launchedPlanOf } from './secret-values.ts';

/** Runs the program privately on a copy of the state. If the driver does not time it, the whole duration counts. */
export async function rehearse(
  context: Performing,
  effect: EffectOf<'rehearse'>,
): Promise<Outcome<EffectResult<'rehearse'>>> {
  const { ports, machine, target, signal } = context;
  const { subject } = effect;
  const plan = await launchedPlanOf(context, subject);
  const { launch, state, health, rehearsal } = withRehearsalTime(plan, effect.explicit);
  if (state === null || rehearsal === null) return unfit(effect);
  const begunMs = ports.clock.monotonicMs();
  const { release } = subject;
  const request = { requestId: `rehearsal of ${release}`, target, release, launch, state, health, rehearsal };
  const outcome = await withReplay(context, effect.replay, async (replay) => {
    const timed = { ...request, timed: true, ...(replay && { replay }) } as const;
    const pass = await machine.workload.rehearse(timed, signal, context.progress);
    return pass.ok
      ? ok<Exclude<RehearsalPass, 'passed'>>(pass.value === 'passed' ? { warnings: [] } : pass.value)
      : pass;
  });
  if (!outcome.ok) return outcome;
  const { warnings, unsaved, isPartial, programMs, migratesAtStart, breaksOld } = outcome.value;
  const tookMs = programMs ?? ports.clock.monotonicMs() - begunMs;
  const backup = migratesAtStart && effect.guardsData && (await machine.backUpLive?.(target, subject.revision, signal));
  const whyNoBackup = backup?.ok === false && { whyNoBackup: backup.refusal };
  return ok({
    ...(warnings.length > 0 && { warnings }),
    ...(unsaved && { unsaved }),
    ...(isPartial && { isPartial }),
    ...whyNoBackup,
    ...(effect.guardsData && breaksOld && { breaksOld }),
    tookMs,
  });
}
