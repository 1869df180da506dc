// Reads from the records which releases run now, as nodes of the dependency graph.

import { type HomePort, inSlices, isFurther, isStopped, releaseUp, type ServiceRelations } from '@idunn/authority';
import { nodeOf } from '@idunn/config';
import { admittedSecrets } from '../../apps/replicas.ts';
import type { DaemonContext } from '../../core/context.ts';
import { listRecords, type RecordReader, readRecord, readServicePlan } from '../../core/records.ts';

export type PlannedNode = ReturnType<typeof nodeOf>;

/** Caches the nodes of the last `admittedNodes` call by plan digest, so that only new plans are read. */
const lastRead = new WeakMap<RecordReader, ReadonlyMap<string, PlannedNode>>();

/**
 * Caches a node by the replica object in a target's record. A changed record has a new object, and misses the cache.
 */
const ofReplica = new WeakMap<object, PlannedNode>();

/** The current release of every target, from the records. */
export async function admittedNodes(store: RecordReader): Promise<ReadonlyMap<string, PlannedNode>> {
  const cache = lastRead.get(store);
  const nodes = new Map<string, PlannedNode>();
  for (const record of await listRecords(store, 'target', null)) {
    if (isFurther(record.target)) continue;
    const digest = releaseUp(record)?.plan;
    const node = digest === undefined ? null : (cache?.get(digest) ?? (await nodeAt(store, digest)));
    if (digest !== undefined && node !== null) nodes.set(digest, node);
  }
  lastRead.set(store, nodes);
  return new Map([...nodes.values()].map((node) => [node.target, node]));
}

interface Running {
  readonly nodes: ReadonlyMap<string, PlannedNode>;
  readonly others: ReadonlyMap<string, ServiceRelations> | undefined;
  readonly isDown: (target: string) => Promise<boolean>;
}

/** The releases that run on this machine. If one of `targets` is in a region, those of the other members are added. */
export async function running(
  { fleet, store }: Pick<DaemonContext, 'fleet' | 'store'>,
  home: HomePort | undefined,
  targets: readonly string[],
): Promise<Running> {
  const isInRegion = targets.some((target) => fleet.last.fleet.bindings.get(target)?.binding.region !== undefined);
  const others = isInRegion ? await home?.others?.(null) : undefined;
  const nodes = new Map(await admittedNodes(store));
  for (const [target, { releases }] of others ?? []) {
    // The admitted release comes last.
    const node = releases.findLast(({ stage }) => stage === 'runs')?.node;
    if (node !== undefined) nodes.set(target, node);
  }
  return { nodes, others, isDown: async (target: string) => others?.get(target)?.isDown ?? isDown(store, target) };
}

/** Like `admittedNodes`, but reads only the given targets. */
export async function admittedNodesOf(
  store: RecordReader,
  targets: readonly string[],
): Promise<ReadonlyMap<string, PlannedNode>> {
  const nodes = new Map<string, PlannedNode>();
  const cached: RecordReader = { ...store, get: (key) => store.getCached?.(key) ?? store.get(key) };
  const perTarget = await inSlices(targets, async (target) => {
    const record = await readRecord(cached, 'target', target);
    const current = record?.stranded ?? record?.admitted ?? null;
    if (current === null) return null;
    const node =
      ofReplica.get(current) ?? lastRead.get(store)?.get(current.plan) ?? (await nodeAt(store, current.plan));
    if (node !== null) ofReplica.set(current, node);
    return node;
  });
  for (const node of perTarget) if (node !== null) nodes.set(node.target, node);
  return nodes;
}

export async function nodeAt(store: RecordReader, digest: string): Promise<PlannedNode | null> {
  const plan = await readServicePlan(store, digest);
  return plan === null ? null : nodeOf(plan);
}

/** Whether an operator took the target down, and has not deployed it since. */
export async function isDown(store: RecordReader, target: string): Promise<boolean> {
  const record = await readRecord(store, 'target', target);
  return record !== null && isStopped(record) && record.queue.length === 0;
}

/**
 * The admitted dependents that need the provider's stored secret `name` to start. Without `name`, any secret counts.
 */
export async function credentialUsers(store: RecordReader, provider: string, name?: string): Promise<string[]> {
  const users: string[] = [];
  for (const { target, dependencies } of (await admittedNodes(store)).values()) {
    // A service that links to itself starts with its own secrets, which are no credential.
    if (target === provider || !dependencies.some((one) => one.provider === provider)) continue;
    const secrets = await admittedSecrets(store, target);
    const names = secrets.flatMap((one) => ('storedFor' in one && one.storedFor === provider ? [one.storedAs] : []));
    if (name === undefined ? names.length > 0 : names.includes(name)) users.push(target);
  }
  return users;
}
