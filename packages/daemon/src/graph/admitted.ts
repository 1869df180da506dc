import type { GraphNode } from '@idunn/readiness';
import { nodeOf } from '@idunn/release';
import { listRecords, type RecordReader, readServicePlan } from '../records.ts';

/** The nodes of the last reading by their plans' digests, so that only a new plan is read. */
const lastRead = new WeakMap<RecordReader, ReadonlyMap<string, GraphNode>>();

/** The release on duty of every target, from the records. */
export async function admittedNodes(store: RecordReader): Promise<ReadonlyMap<string, GraphNode>> {
  const known = lastRead.get(store);
  const nodes = new Map<string, GraphNode>();
  for (const record of await listRecords(store, 'target', null)) {
    const digest = (record.stranded ?? record.admitted)?.plan;
    const node = digest === undefined ? null : (known?.get(digest) ?? (await nodeAt(store, digest)));
    if (digest !== undefined && node !== null) nodes.set(digest, node);
  }
  lastRead.set(store, nodes);
  return new Map([...nodes.values()].map((node) => [node.target, node]));
}

export async function nodeAt(store: RecordReader, digest: string): Promise<GraphNode | null> {
  const plan = await readServicePlan(store, digest);
  return plan === null ? null : nodeOf(plan);
}
