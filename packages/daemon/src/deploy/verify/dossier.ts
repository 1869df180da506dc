import {
  flipsOf,
  isFurther,
  keyOf,
  lastServed,
  type RecordOf,
  sleepingArrivalOf,
  type TargetRecord,
} from '@idunn/authority';
import type { AnyPlan, Plan } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import { type RecordReader, readRecord, readServicePlan, readStaticPlan } from '../../core/records.ts';

type Admitted = NonNullable<TargetRecord['admitted']>;
export type StoredIncarnation = RecordOf<'incarnation'>;

/** Everything that the records say of one incarnation. */
export interface Dossier {
  readonly record: StoredIncarnation;
  readonly plan: Plan;
  /** The incarnation's admitted process, or `null` if it is not admitted. */
  readonly body: Admitted | null;
  /** The observer's Ready receipt on which the process was admitted, or `null`. */
  readonly ready: RecordOf<'ready-proof'> | null;
}

const PAGE = 500;

/** The dossier of an incarnation by its key; `null` when no record of it is kept. */
export async function dossierOf(store: RecordReader, incarnation: string): Promise<Dossier | null> {
  const record = await readRecord(store, 'incarnation', incarnation);
  if (record === null) return null;
  const plan = await readServicePlan(store, record.plan);
  if (plan === null) return null;
  const admitted = await admittedOf(store, record.target);
  const body = admitted?.incarnation === incarnation ? admitted : null;
  const ready = body === null ? null : await readRecord(store, 'ready-proof', body.document.activation);
  return { record, plan, body, ready };
}

/** The admitted replica according to the target's record, or `null`. */
export const admittedOf = async (store: RecordReader, target: string): Promise<Admitted | null> =>
  (await readRecord(store, 'target', target))?.admitted ?? null;

/** The records of a target's admitted release, or `null` if it has none. One that has arrived asleep has no `body`. */
export async function admittedDossier(store: RecordReader, target: string): Promise<Dossier | null> {
  const record = await readRecord(store, 'target', target);
  const admitted = record && (sleepingArrivalOf(record) === null ? record.admitted : lastServed(record));
  return admitted === null ? null : dossierOf(store, admitted.incarnation);
}

/** The plan and the release that serve a target, or served before it was taken down. */
export async function servedLast(store: RecordReader, target: string): Promise<{ plan: Plan; release: Digest } | null> {
  const record = await readRecord(store, 'target', target);
  const served = record === null ? null : lastServed(record);
  const plan = served === null ? null : await readServicePlan(store, served.plan);
  return served === null || plan === null ? null : { plan, release: served.release };
}

/** Like `servedLast`, for a target of either kind. */
export async function builtLast(
  store: RecordReader,
  target: string,
): Promise<{ plan: AnyPlan; release: Digest } | null> {
  const record = await readRecord(store, 'target', target);
  const [flip] = record === null ? [] : flipsOf(record);
  if (flip === undefined) return servedLast(store, target);
  const plan = await readStaticPlan(store, flip.plan);
  return plan === null ? null : { plan, release: flip.release };
}

/** The newest incarnation that runs a release. */
export const incarnationOf = async (store: RecordReader, release: string): Promise<string | null> =>
  (await newestIncarnation(store, (record) => record.release.release === release))?.incarnation ?? null;

/** The newest incarnation that matches. A scan is enough, because only an operator's query needs it. */
export async function newestIncarnation(
  store: RecordReader,
  fits: (record: StoredIncarnation) => boolean,
): Promise<StoredIncarnation | null> {
  const { space } = keyOf('incarnation', '');
  let newest: StoredIncarnation | null = null;
  for (let after: string | undefined; ;) {
    const page = await store.list(space, 'incarnation', after === undefined ? { limit: PAGE } : { limit: PAGE, after });
    for (const { value } of page) {
      const record = value as unknown as StoredIncarnation;
      if (isFurther(record.target) || !fits(record)) continue;
      if (newest === null || record.sealedAt.wallMs >= newest.sealedAt.wallMs) newest = record;
    }
    after = page.at(-1)?.key.id;
    if (after === undefined || page.length < PAGE) return newest;
  }
}
