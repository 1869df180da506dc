import { pinnedRef } from '@idunn/config';
import type { Outcome } from '@idunn/kernel';
import type { ReplayAsks } from '../../decisions/steps/effects.ts';
import type { ConfinedReplay, ReplayedBuilds, ReplayedStart } from '../../ports/replay-port.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { Performing } from './performing.ts';
import { launchedPlanOf, livePlanOf } from './secret-values.ts';

type Deployment = NonNullable<ReplayedBuilds['deployment']>;

function askedBy(request: TransactionRecord['request']): Pick<Deployment, 'request' | 'isRollback'> | null {
  if (request.kind === 'up') return { request };
  if (request.kind !== 'rollback') return null;
  // With `--allow-breaking`, the operator has accepted that this version fails on today's data.
  const { accept, allowBreaking } = request;
  return { request: { ...(accept && { accept }), ...(allowBreaking && { deployAnyway: true }) }, isRollback: true };
}

export async function buildsOf(
  context: Performing,
  { subject, live, migrations, from, isRestart, wasDown, isAlone }: ReplayAsks,
): Promise<ReplayedBuilds> {
  const { tx } = context;
  const plan = await launchedPlanOf(context, subject);
  const livePlan = await livePlanOf(context, live);
  const asked = tx && askedBy(tx.request);
  return {
    ...(asked && {
      deployment: {
        transaction: tx.id,
        ref: pinnedRef(plan),
        ...asked,
        isRestart: isRestart === true,
        ...(wasDown && { lastCommit: livePlan.source.commit }),
        ...(isAlone && { isAlone }),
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
