import { dirname } from 'node:path';
import { makeStopDirectory, readStop, type StopRecord, stopFile, WHOLE_FLEET, writeStop } from '@idunn/authority';
import type { StopChangeAnswer, StopRequest } from '@idunn/client';
import { type Clock, type Ids, type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';

export type ChangeStop = (request: StopRequest, by: string) => Promise<Outcome<StopChangeAnswer>>;

interface StopPlace {
  /** The fleet's state directory. */
  readonly state: string;
  readonly uid: number;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly ids: Ids;
}

/**
 * Writes the fleet's own freezes and holds as `idunn freeze` and `idunn hold` do. The engine finds these files like any
 * others.
 */
export function stopChanger({ state: directory, uid, clock, ids }: StopPlace): ChangeStop {
  const change: ChangeStop = async ({ kind, target, state, reason = '', since }, by) => {
    const subject = target ?? WHOLE_FLEET;
    const stopLocation = { file: stopFile(directory, kind, subject), kind, target: subject, ownerUid: uid };
    const answer = (record: StopRecord): Outcome<StopChangeAnswer> =>
      ok({ schema: 'idunn.stop-change/v1', kind, target, state, by, reason, since: record.since });
    const before = await readStop(stopLocation);
    const record = before.kind === 'seen' ? before.value.record : null;
    if (record?.state === state && record.by === by && record.reason === reason) return answer(record);
    if (since !== undefined && record?.state === 'engaged' && record.since !== since) {
      const why = `${record.by} engaged this ${kind} at ${record.since}: ${record.reason}`;
      return refused(refusal('stop-not-written', why, { remedy: 'Read that reason, then decide again.' }));
    }

    const made = await makeStopDirectory(dirname(stopLocation.file));
    if (!made.ok) return made;
    const now = new Date(clock.wallMs()).toISOString();
    const written = await writeStop(stopLocation, { state, by, reason, since: now, freshId: ids.fresh('draft') });
    return written.ok ? answer(written.value) : written;
  };
  // Serialize the requests, so that the second of two reads what the first wrote.
  const turns = new Turns();
  return (request, by) => turns.take('stops', () => change(request, by));
}
