import type { TargetStatus } from '@idunn/client';
import type { AttendedProgram, LocalHost } from '@idunn/host';
import type { Clock } from '@idunn/kernel';

type Shown = TargetStatus['attended'][number];

/** The attended activations of each target with their last readings; none while the attendant does not answer. */
export async function attendedByTarget(
  attendant: LocalHost['attendant'],
  clock: Clock,
  only?: readonly string[],
): Promise<Readonly<Record<string, Shown[]>>> {
  const attended = await attendant.attended(only);
  const targets: Record<string, Shown[]> = {};
  for (const one of attended.kind === 'seen' ? attended.value : [])
    (targets[one.target] ??= []).push(shownOf(one, clock));
  return targets;
}

export function shownOf({ activation, state, inARow, reading }: AttendedProgram, clock: Clock): Shown {
  if (reading === null) return { activation, state, inARow, reading };
  const { good, said, status, body, tookMs, ageMs } = reading;
  const readAt = new Date(clock.wallMs() - ageMs).toISOString();
  return { activation, state, inARow, reading: { good, said, status, body, tookMs, readAt } };
}
