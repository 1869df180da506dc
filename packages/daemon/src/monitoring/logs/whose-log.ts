import { isFurther, replicaIn } from '@idunn/authority';
import { containerOfLaunch, type Whose } from '@idunn/drivers';
import { type RecordReader, readRecord } from '../../core/records.ts';

/** The replica that wrote a log, by the record of its launch. A target with one replica names none. */
export const whoseLog =
  (store: RecordReader): Whose =>
  async (target, log) => {
    const scale = (await readRecord(store, 'target', target))?.scale;
    if (scale === undefined) return log;
    // A container outlives its activations, so its log has its number.
    const container = containerOfLaunch(log.activation);
    if (container !== null) return scale.highest === 1 ? log : { ...log, replica: container.number };
    const name = (await readRecord(store, 'activation', log.activation))?.target ?? target;
    if (!isFurther(name) && scale.highest === 1) return log;
    const replica = replicaIn(name);
    return { ...log, replica, ...(replica > scale.highest ? { scaledAway: true } : {}) };
  };

export async function revisionOfLaunch(store: RecordReader, activation: string): Promise<string | undefined> {
  const issued = await readRecord(store, 'activation', activation);
  return issued ? (await readRecord(store, 'incarnation', issued.incarnation))?.release.revision : undefined;
}
