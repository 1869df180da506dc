import { type Json, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { rank } from '../ladder/hop.ts';
import type { SlotRegistry } from '../registry/registry.ts';

export const TOPOLOGY_VERSION = 'idunn.topology/v1';

const code = z.string().regex(/^[a-z0-9]+(?:-[a-z0-9]+)*$/, 'a code in kebab case');
const looked = {
  /** Milliseconds since the Unix epoch; `null` if not recorded. */
  observedAtMs: z.number().nullable(),
  /** The revision that was observed running, or `null`. */
  revision: z.string().nullable(),
  /** Human-readable. May be empty. */
  detail: z.string(),
};

/**
 * The observed state of one environment. "We could not look", "we looked and it had failed" and "nobody ever ran it"
 * are different facts. Every state except green has a code for programs.
 */
export const observationSchema = z.discriminatedUnion('state', [
  z.strictObject({ state: z.literal('green'), ...looked }),
  z.strictObject({ state: z.literal('failed'), code, ...looked }),
  z.strictObject({ state: z.literal('unknown'), code, ...looked }),
  z.strictObject({ state: z.literal('never-run'), code: z.literal('never-run') }),
]);

export type Observation = z.infer<typeof observationSchema>;
export type RungState = Observation['state'];

interface Looked {
  readonly observedAtMs?: number;
  readonly revision?: string;
  readonly detail?: string;
}

const facts = ({ observedAtMs, revision, detail }: Looked) => ({
  observedAtMs: observedAtMs ?? null,
  revision: revision ?? null,
  detail: detail ?? '',
});

/** Constructors for observations. Every state except green requires a code. */
export const observation = {
  green: (more: Looked = {}): Observation => ({ state: 'green', ...facts(more) }),
  failed: (why: string, more: Looked = {}): Observation => ({ state: 'failed', code: why, ...facts(more) }),
  unknown: (why: string, more: Looked = {}): Observation => ({ state: 'unknown', code: why, ...facts(more) }),
  neverRun: { state: 'never-run', code: 'never-run' } satisfies Observation,
} as const;

const nodeSchema = z.strictObject({
  name: z.string(),
  namespace: z.string(),
  hosts: z.array(z.string()),
  role: z.enum(['development', 'test', 'staging', 'production']),
  guarded: z.boolean(),
  /** The longest path from the first environment, for layouts. */
  rank: z.int().min(0),
  promotes_to: z.array(z.string()),
  meta: z.record(z.string(), z.json()),
  observation: observationSchema,
});

export const topologySchema = z.strictObject({
  apiVersion: z.literal(TOPOLOGY_VERSION),
  meta: z.record(z.string(), z.json()),
  nodes: z.array(nodeSchema),
  edges: z.array(z.strictObject({ from: z.string(), to: z.string() })),
  /** Warnings for the reader: attempts to lower the guard, and observations that could not be used. */
  notes: z.array(z.string()),
});

/** All that a viewer needs to draw the ladder. It holds no colours, labels or positions. */
export type Topology = z.infer<typeof topologySchema>;
export type TopologyNode = Topology['nodes'][number];

/**
 * The ladder with each slot's observation, by slot name. A slot without an observation counts as never run, because
 * absence is not health (I10). A malformed observation, or one for no slot, is ignored and reported in the notes.
 */
export function topology(registry: SlotRegistry, observations: ReadonlyMap<string, Observation>): Topology {
  const { ladder, demotions } = registry;
  const ranks = rank(ladder);
  const notes = demotions.map(({ because }) => `The configuration tried to lower the guard: ${because}`);
  for (const name of observations.keys()) {
    if (!ladder.slots.some((slot) => slot.name === name))
      notes.push(`There is an observation of ${name}, which is not a slot.`);
  }
  const nodes = ladder.slots.map((slot): TopologyNode => {
    const seen = observationSchema.safeParse(observations.get(slot.name) ?? observation.neverRun);
    if (!seen.success) notes.push(`The observation of ${slot.name} is malformed.`);
    const { name, namespace, role, guarded, meta = {} } = slot;
    return {
      name,
      namespace,
      hosts: [...slot.hosts],
      role,
      guarded,
      rank: ranks.get(name) ?? 0,
      promotes_to: [...slot.promotes_to],
      meta: structuredClone(meta) as TopologyNode['meta'],
      observation: seen.success ? seen.data : observation.unknown('observation-malformed'),
    };
  });
  const edges = nodes.flatMap((node) => node.promotes_to.map((to) => ({ from: node.name, to })));
  return { apiVersion: TOPOLOGY_VERSION, meta: structuredClone(ladder.meta) as Topology['meta'], nodes, edges, notes };
}

/** The nodes that need attention, including the unknown ones and those that never ran. */
export const notGreen = (of: Topology): readonly TopologyNode[] =>
  of.nodes.filter((node) => node.observation.state !== 'green');

/** Parses a topology from JSON. Refuses another version, or contradictory edges or names. */
export function parseTopology(json: Json): Outcome<Topology> {
  const read = topologySchema.safeParse(json);
  if (!read.success)
    return unreadable(read.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; '));
  const { nodes, edges } = read.data;
  const declared = nodes.flatMap((node) => node.promotes_to.map((to) => `${node.name} → ${to}`));
  if (declared.join() !== edges.map(({ from, to }) => `${from} → ${to}`).join()) {
    return unreadable('its edges do not match its nodes');
  }
  if (new Set(nodes.map(({ name }) => name)).size !== nodes.length) return unreadable('two nodes have one name');
  return ok(read.data);
}

const unreadable = (because: string): Outcome<never> =>
  refused(refusal('topology-unreadable', `The input is not a valid ${TOPOLOGY_VERSION}: ${because}.`));
