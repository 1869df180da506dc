import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TWO_STAGES } from '../rollout-scenarios.ts';
import type { ScalingCommand } from '../scaling.ts';
import type { Scenario } from '../scenario.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { TargetShape } from '../world/sources.ts';
import { type ClusterRun, EXCLUSIVE, SHARED, SINGLE, serving, WEB, WITH_WORKER } from './testing/cluster-run.ts';

type ScriptAction = ScalingCommand | ((at: ClusterRun) => void);

const up = (ref = 'good/2'): ScriptAction => ({ kind: 'up', ref });
const lose: ScriptAction = ({ cluster }) => cluster.loseNode();
const vanish: ScriptAction = ({ cluster, first }) => cluster.delete(first(), 'person');
const BREAKING: TargetShape = { ...SHARED, postgres: { overlap: true, changes: 'breaking', releaseCommand: true } };

/** The target, what serves in the end, and what happens to it. */
const SCRIPTS: Readonly<Record<string, readonly [TargetShape, string, ...ScriptAction[]]>> = {
  'a deployment': [WEB, 'good/2 x3', up()],
  'a rollback': [WEB, 'good/1 x3', up(), { kind: 'rollback', to: null }],
  'a build that never gets healthy': [WEB, 'good/1 x3', up('never-warms/2')],
  'a restart': [WEB, 'good/1 x3', { kind: 'restart' }],
  'a scale': [WEB, 'good/1 x6', { kind: 'scale', replicas: 6 }],
  'a rollout': [{ ...WEB, rollout: TWO_STAGES }, 'good/2 x3', up()],
  'a down': [WITH_WORKER, 'nothing', { kind: 'down' }],
  'a removal': [WEB, 'nothing', { kind: 'remove', deleteState: false }],
  'a deleted set': [SHARED, 'good/1 x3', vanish],
  'a deployment that stops first': [SINGLE, 'good/2 x1', up()],
  'an overlap beside a lost node': [WITH_WORKER, 'good/2 x3', lose, up()],
  'a breaking change beside a lost node': [BREAKING, 'good/2 x3', lose, up()],
  'an exclusive deployment': [EXCLUSIVE, 'good/2 x1', up()],
  'an exclusive return': [EXCLUSIVE, 'good/1 x1', up('says-failed/2')],
  'a lost writer': [EXCLUSIVE, 'good/1 x1', lose],
  'a lost companion': [WITH_WORKER, 'good/1 x3', lose],
};
const STRIDE = EVERY_POINT ? 1 : 23;

for (const [name, [shape, served, ...actions]] of Object.entries(SCRIPTS)) {
  async function script(faults: Partial<Scenario>, lostAfterMs?: number) {
    const at = await serving(shape, faults);
    const points = () => ({ crash: at.sim.points, cut: at.network.points.length });
    const from = points();
    if (lostAfterMs !== undefined) {
      at.world.time.after(lostAfterMs, () => at.cluster.loseNode());
      at.world.time.after(4_000, () => at.cluster.heal());
    }
    for (const action of actions) await (typeof action === 'function' ? action(at) : at.run(action));
    await at.sim.pass(500);
    const to = points();
    // After an outage, the old pods stay for six times its length.
    await at.sim.pass(faults.cuts === undefined ? 4_000 : 22_000);
    const where = JSON.stringify({ ...faults, lostAfterMs });
    assert.deepEqual([await at.violations(), where], [[], where]);
    // A handover that cannot see its incumbent end is given up.
    const mayReturn = lostAfterMs !== undefined && shape.alone === true && at.served() === 'good/1 x1';
    if (!mayReturn) assert.deepEqual([at.served(), where], [served, where]);
    return { from, to };
  }

  test(`K1 to K6 hold in ${name}, wherever the engine dies, the link fails or a node is lost`, async () => {
    const { from, to } = await script({});
    for (const crashAt of pointsTried(from.crash + 1, to.crash, STRIDE)) await script({ crashAt });
    for (const point of pointsTried(from.cut + 1, to.cut, STRIDE)) {
      await script({ cuts: [{ atMs: 0, point, forMs: 3_000, noticedAfterMs: 200 }] });
    }
    for (const afterMs of actions.includes(lose) ? [] : pointsTried(0, 250, 5 * STRIDE)) await script({}, afterMs);
  });
}
