import type { EngineEvent } from '@idunn/authority';
import { postgres } from '../../checkers/postgres.ts';
import { sealed } from '../../checkers/sealed.ts';
import type { Checked, Violation } from '../../checkers/types.ts';
import type { ClusterWorld } from './host.ts';

type Rule = (at: ClusterWorld, told: readonly EngineEvent[]) => Iterable<string>;

/** The Service selects one activation, and only a build that the observer has called Ready. */
const oneSelector: Rule = function* ({ world }) {
  const ready = new Set<string | undefined>();
  for (const entry of world.ledger.entries) {
    if (entry.kind === 'ready') ready.add(entry.incarnation);
    if (entry.kind !== 'routed') continue;
    const early = entry.activations.filter((one) => !ready.has(world.activations.get(one)?.incarnation));
    const sets = entry.activations.filter((one) => world.machineOf(one) !== 'local');
    if (sets.length > 1 || early.length > 0) yield `the Service selected ${entry.activations.join()}`;
  }
};

/** Idunn leaves a set to the cluster. It deletes a selected one only for a successor that must be alone. */
const leftRunning: Rule = function* ({ cluster, shapes }) {
  const mayOverlap = shapes['app']?.postgres?.changes !== 'breaking';
  for (const [id, { deleted, isSingle, wasUnasked }] of cluster.sets) {
    if (wasUnasked) yield `${id} was started beside a set that needed no successor`;
    if (deleted?.by === 'idunn' && deleted.wasSelected && !isSingle && mayOverlap) yield `${id} was deleted in service`;
  }
};

/** A pod that may still run is not reported as stopped, and a program that nothing fences is not started beside it. */
const nothingAssumed: Rule = function* ({ world, cluster, shapes }, told) {
  const [living, stops] = [new Set<string>(), new Set<string>()];
  const isUnfenced = shapes['app']?.alone === true && shapes['app'].postgres === undefined;
  for (const entry of world.ledger.entries) {
    if (entry.kind === 'started' && isUnfenced && living.size > 0) yield `${entry.activation} did not start alone`;
    if (entry.kind === 'started' && cluster.sets.has(entry.activation)) living.add(entry.activation);
    if (entry.kind === 'ended') living.delete(entry.activation);
    if (entry.kind === 'told-phase' && entry.phase === 'stopping') stops.add(entry.transaction);
    if (entry.kind !== 'told-ended' || !stops.has(entry.transaction) || living.size === 0) continue;
    const warns = told.some((one) => one.event === 'outcome' && one.transaction === entry.transaction && one.warnings);
    if (!warns) yield `${entry.transaction} ended without a word of ${[...living].join()}`;
  }
};

/** In the end only the selected activation has a set, or the Secret without which a late set runs nothing. */
const noStrays: Rule = function* ({ world, cluster }) {
  for (const set of cluster.existing) if (set !== cluster.selected) yield `${set.process.id} still has a set`;
  for (const id of cluster.sets.keys()) {
    if (id !== cluster.selected?.process.id && !world.spent.has(id)) yield `${id} still has a Secret`;
  }
};

const details = (all: readonly Violation[]): readonly string[] => all.map(({ detail }) => detail);

const RULES: readonly (readonly [Checked, Rule])[] = [
  ['K1', ({ world }) => details(sealed(world))],
  ['K2', oneSelector],
  ['K3', leftRunning],
  ['K4', nothingAssumed],
  // The pods of a lost node keep writing, so P1 to P6 hold only if the roles alone fence them.
  ['K5', (at) => details(postgres(at))],
  ['K6', noStrays],
];

export const checkCluster = (at: ClusterWorld, told: readonly EngineEvent[]): readonly Violation[] =>
  RULES.flatMap(([of, rule]) => [...rule(at, told)].map((detail) => ({ of, atMs: at.world.time.nowMs, detail })));
