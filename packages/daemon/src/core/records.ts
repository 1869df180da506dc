import { type DataRecords, type KindName, keyOf, type RecordOf, recordsOf } from '@idunn/authority';
import { type AnyPlan, isStaticPlan, type Plan, type StaticPlan } from '@idunn/config';
import type { RecordStore } from '@idunn/kernel';

export type RecordReader = Pick<RecordStore, 'get' | 'getCached' | 'list'>;

/** A record of the engine's. The store has checked it against the schema of its kind. */
export async function readRecord<K extends KindName>(
  store: RecordReader,
  kind: K,
  id: string,
): Promise<RecordOf<K> | null> {
  return ((await store.get(keyOf(kind, id)))?.value ?? null) as RecordOf<K> | null;
}

/** A target's record and its data's version, read together. `null` if the target has no record. */
export async function readDataRecords(store: RecordReader, name: string): Promise<DataRecords | null> {
  const [target, dataVersion] = await Promise.all([
    readRecord(store, 'target', name),
    readRecord(store, 'data-version', name),
  ]);
  return target && { target, dataVersion };
}

/** The records of one target, or with `null` of all targets. */
export async function listRecords<K extends KindName>(
  store: RecordReader,
  kind: K,
  target: string | null,
): Promise<readonly RecordOf<K>[]> {
  return (await recordsOf(store, keyOf(kind, ''), target)).map(({ value }) => value as unknown as RecordOf<K>);
}

/** Reads a service's plan. Returns `null` if it is missing, or is the plan of a static release. */
export async function readServicePlan(store: RecordReader, digest: string): Promise<Plan | null> {
  const plan = (await readRecord(store, 'plan', digest))?.plan;
  return plan === undefined || isStaticPlan(plan) ? null : plan;
}

/** Reads a static release's plan. Returns `null` if it is missing, or is the plan of a service. */
export async function readStaticPlan(store: RecordReader, digest: string): Promise<StaticPlan | null> {
  const plan = (await readRecord(store, 'plan', digest))?.plan;
  return plan !== undefined && isStaticPlan(plan) ? plan : null;
}

/** The plans of these releases, by their digests. */
export async function readPlans(
  store: RecordReader,
  releases: readonly { readonly plan: string }[],
): Promise<Record<string, AnyPlan>> {
  const records = await Promise.all(releases.map(({ plan }) => readRecord(store, 'plan', plan)));
  return Object.fromEntries(records.flatMap((one) => (one === null ? [] : [[one.digest, one.plan]])));
}
