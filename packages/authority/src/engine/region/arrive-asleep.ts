import { moment, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type SleepingArrivalRequest, withSleepingArrival } from '../../decisions/region/asleep.ts';
import { type DesiredRecord, sleepingArrivalOf } from '../../records/target.ts';
import { INTAKE_ATTEMPTS, type IntakeContext } from '../intake/intake.ts';
import { put } from '../journal.ts';
import { REGION } from './move-intake.ts';

/** Records that a target has arrived and sleeps, in one write. A repeated call writes nothing. */
export async function recordSleepingArrival(
  { ports, journal }: IntakeContext,
  target: string,
  request: SleepingArrivalRequest,
): Promise<Outcome<'recorded'>> {
  const { stamp, subject } = request;
  for (let attempt = 0; attempt < INTAKE_ATTEMPTS; attempt += 1) {
    const [stored, jobs] = await Promise.all([journal.read('target', target), journal.read('jobs', target)]);
    if (stored === null) return refused(refusal('release-missing', `${target} was not prepared.`));
    if (sleepingArrivalOf(stored.value)?.stamp === stamp) return ok('recorded');
    const at = moment(ports.clock);
    const next = withSleepingArrival(stored.value, request, jobs?.value.jobs ?? [], at);
    if (next === null) return refused(refusal('move-interrupted', `${target} is in use here, so it cannot sleep.`));

    const intent = { desired: 'up', ref: null, operation: ports.ids.fresh('op') } as const;
    const desired: DesiredRecord = { schema: 'idunn.desired/v1', target, ...intent, ...REGION, at };
    const body = { stamp, release: subject.release, commit: subject.revision };
    const result = await journal.commit(
      [put('target', target, next, stored.generation), put('desired', target, desired)],
      [{ kind: 'target.arrived-asleep', subject: target, ...REGION, atMs: at.wallMs, body }],
    );
    if (result.kind === 'unknown') return refused(refusal('intake-uncertain', result.because));
    if (result.kind === 'committed') return ok('recorded');
  }
  return refused(refusal('intake-uncertain', `The arrival of ${target} met ${INTAKE_ATTEMPTS} conflicts.`));
}
