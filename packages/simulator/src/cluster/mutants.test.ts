import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide, decideContinuity } from '@idunn/authority';
import { ok } from '@idunn/kernel';
import type { TargetShape } from '../world/sources.ts';
import { type BrokenCluster, type ClusterRun, EXCLUSIVE, serving, WEB } from './testing/cluster-run.ts';

/** Routes a candidate as soon as its set exists. */
const routesAtOnce: typeof decide = (tx, e) => {
  const { state } = tx;
  const next = decide(tx, e);
  if (state.phase !== 'candidate-started' || next.kind !== 'persist' || e.target.admitted === null) return next;
  const {
    subject: { plan, incarnation },
    launch: { id },
  } = state;
  const members = [{ incarnation, activation: id, backend: { host: '127.0.0.1', port: 1 } }];
  const answer = e.answers[`stage-route ${id}`]?.outcome;
  if (!answer?.ok) return { kind: 'act', effect: { kind: 'stage-route', plan, members } };
  const staged = answer.value as { stage: string; generation: number };
  return e.answers[`publish-route ${staged.stage}`] ? next : { kind: 'act', effect: { kind: 'publish-route', staged } };
};

/** Takes a deleted set for a fence, and leaves its role open. */
const locksNobody: typeof decide = (tx, e) => {
  const next = decide(tx, e);
  if (next.kind !== 'act') return next;
  const { effect } = next;
  if (effect.kind === 'swap') return { ...next, effect: { ...effect, overlap: true } };
  if (effect.kind !== 'lock-out') return next;
  const answer = { effect, outcome: ok('locked-out'), atMs: 0, attempts: 1 };
  return locksNobody(tx, { ...e, answers: { ...e.answers, [`lock-out ${effect.activation}`]: answer } });
};

/** Decides as for a process of a machine. */
const onMachine = <E extends Pick<Parameters<typeof decide>[1], 'capabilities'>>(e: E): E => ({
  ...e,
  capabilities: { ...e.capabilities, runsPods: false },
});

const deploy = (ref: string) => (at: ClusterRun) => at.run({ kind: 'up', ref });

function downOnLostNode({ cluster, operator }: ClusterRun): Promise<string> {
  cluster.loseNode();
  return operator.give({ kind: 'down' });
}

const MUTANTS: Readonly<Record<string, readonly [BrokenCluster, (at: ClusterRun) => unknown, TargetShape?]>> = {
  'K1: a set of another image is selected': [{ decide: routesAtOnce }, deploy('other-binary/2')],
  'K2: the selector moves before Ready': [{ decide: routesAtOnce }, deploy('never-warms/2')],
  'K3: an unhealthy set is torn down': [
    { decideContinuity: (e) => decideContinuity(onMachine(e)) },
    ({ cluster, first }) => cluster.probe(first(), 'failed'),
  ],
  'K4: down takes a deleted set for stopped pods': [
    { decide: (tx, e) => decide(tx, onMachine(e)) },
    downOnLostNode,
    EXCLUSIVE,
  ],
  'K5: the lease moves because a pod has vanished': [
    { decide: locksNobody },
    ({ cluster }) => cluster.loseNode(),
    EXCLUSIVE,
  ],
  'K6: a retired activation keeps its Secret': [{ workload: { retire: async () => undefined } }, deploy('good/2')],
};

for (const [name, [broken, action, shape = WEB]] of Object.entries(MUTANTS)) {
  test(`the checkers catch ${name}`, async () => {
    const found = async (variant: BrokenCluster): Promise<readonly string[]> => {
      const at = await serving(shape, {}, variant);
      await action(at);
      return (await at.violations()).map(({ of }) => of);
    };
    assert.deepEqual(await found({}), []);
    assert.ok((await found(broken)).includes(name.slice(0, 2)));
  });
}
