import { type Plan, pinnedRef } from '@idunn/config';
import type { WaitingVersion } from '../../records/waiting.ts';
import type { TargetView } from '../target-api.ts';

export function waitingView(waiting: WaitingVersion, plan: Plan | null): NonNullable<TargetView['waiting']> {
  const { subject, replaces, transaction, actor, reason, since, stoppedBy, needs } = waiting;
  return {
    release: subject.release,
    replaces,
    revision: subject.revision,
    ref: plan === null ? subject.revision : pinnedRef(plan),
    transaction,
    actor,
    ...(reason !== undefined && { reason }),
    since: new Date(since.wallMs).toISOString(),
    ...(stoppedBy !== undefined && { stoppedBy }),
    ...(needs && { needs: [...needs] }),
  };
}
