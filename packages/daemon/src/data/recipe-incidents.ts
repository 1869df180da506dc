// Words the incidents about data that a service with a recipe has outside its stores.
import { howToKeep } from '@idunn/client/words';
import type { Host } from '@idunn/host';
import { acceptFlags, consentToDrop, type Outcome, ok, type RecordStore, refusal, refused } from '@idunn/kernel';
import { readRecord, readServicePlan } from '../core/records.ts';

/** The sentences of `data-outside-volumes` for the running containers, or of `data-set-aside` for the kept ones. */
export async function describeRecipeData(
  upkeep: Pick<Host['upkeep'], 'containerData'>,
  target: string,
  which: 'running' | 'kept',
  accept: readonly string[],
): Promise<Outcome<readonly string[]>> {
  const found = (await upkeep.containerData?.(target, which, accept)) ?? ok([]);
  if (!found.ok) return found;
  const paths = [...new Set(found.value.flatMap(({ places }) => places))];
  if (paths.length === 0) return ok([]);

  const sentences =
    which === 'running'
      ? paths.map((path) => `${target} has data at ${path}, which a restart would drop. ${howToKeep(path)}\n`)
      : found.value.map(
          ({ container, places }) =>
            `${target} lacks its earlier files at ${places.join(', ')}. Save them with podman (or docker) ` +
            `cp ${container}:${places[0]} . and then rm that container.`,
        );
  const flags = acceptFlags(paths.map((path) => consentToDrop(target, path)));
  return ok([...sentences, `If that may be lost, run: idunn up ${target} ${flags}`]);
}

/** The sentences of `data-outside-volumes` for a service without a state, which gets no rehearsal. */
export async function describeStrayDatabases(
  store: RecordStore,
  workload: Pick<Host['workload'], 'strayDatabases'>,
  target: string,
  accept: readonly string[],
): Promise<Outcome<readonly string[]>> {
  const record = await readRecord(store, 'target', target);
  const live = record?.admitted;
  const plan = live && (await readServicePlan(store, live.plan));
  if (!live || !plan || plan.state !== null) return ok([]);
  const search = { target, release: live.release, launch: plan.launch, accept };
  const warnings = await workload.strayDatabases?.(search, live.document.activation);
  if (warnings === null) return refused(refusal('evidence-unknown', `${target} could not be searched for databases.`));
  return ok(warnings ?? []);
}
