import { isFurther } from '@idunn/authority';
import { nodeOf } from '@idunn/release';
import { listRecords, type RecordReader, readServicePlan } from '../records.ts';
import { admittedSecrets } from '../replicas.ts';

export type PlannedNode = ReturnType<typeof nodeOf>;

/** The nodes of the last reading by their plans' digests, so that only a new plan is read. */
const lastRead = new WeakMap<RecordReader, ReadonlyMap<string, PlannedNode>>();

/** The release on duty of every target, from the records. */
export async function admittedNodes(store: RecordReader): Promise<ReadonlyMap<string, PlannedNode>> {
  const known = lastRead.get(store);
  const nodes = new Map<string, PlannedNode>();
  for (const record of await listRecords(store, 'target', null)) {
    if (isFurther(record.target)) continue;
    const digest = (record.stranded ?? record.admitted)?.plan;
    const node = digest === undefined ? null : (known?.get(digest) ?? (await nodeAt(store, digest)));
    // A further replica has a record under a name of its own.
    if (digest !== undefined && node?.target === record.target) nodes.set(digest, node);
  }
  lastRead.set(store, nodes);
  return new Map([...nodes.values()].map((node) => [node.target, node]));
}

export async function nodeAt(store: RecordReader, digest: string): Promise<PlannedNode | null> {
  const plan = await readServicePlan(store, digest);
  return plan === null ? null : nodeOf(plan);
}

/** An admitted dependent that starts with a stored secret of this provider; `null` if there is none. */
export async function credentialUser(store: RecordReader, provider: string, name: string): Promise<string | null> {
  for (const { target, dependencies } of (await admittedNodes(store)).values()) {
    if (!dependencies.some((one) => one.provider === provider)) continue;
    const secrets = await admittedSecrets(store, target);
    if (secrets.some((one) => 'storedFor' in one && one.storedFor === provider && one.storedAs === name)) return target;
  }
  return null;
}
