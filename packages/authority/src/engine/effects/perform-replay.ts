import { pinnedRef } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { ReplayAsks } from '../../decisions/steps/effects.ts';
import type { ConfinedReplay, ReplayedBuilds, ReplayedStart } from '../../ports/replay-port.ts';
import type { Performing } from './performing.ts';
import { launchedPlanOf, livePlanOf } from './secret-values.ts';

export async function buildsOf(
  context: Performing,
  { subject, live, migrations, from, isRestart, wasDown }: ReplayAsks,
): Promise<ReplayedBuilds> {
  const { tx } = context;
  const plan = await launchedPlanOf(context, subject);
  const livePlan = await livePlanOf(context, live);
  return {
    ...(tx?.request.kind === 'up' && {
      deployment: {
        transaction: tx.id,
        ref: pinnedRef(plan),
        request: tx.request,
        isRestart: isRestart === true,
        ...(wasDown && { lastCommit: livePlan.source.commit }),
      },
    }),
    candidate: { plan, release: subject.release, migrations, from },
    live: { plan: livePlan, release: live.release, migrations: [] },
  };
}

/** Runs a rehearsal, with the requests of the replay if the machine can do that. */
export async function withReplay<T extends ReplayedStart>(
  context: Performing,
  asks: ReplayAsks | undefined,
  rehearse: (replay?: ConfinedReplay) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const { machine, signal } = context;
  if (asks === undefined || machine.rehearseWithReplay === undefined) return rehearse();
  return machine.rehearseWithReplay(await buildsOf(context, asks), rehearse, signal);
}
