import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '@idunn/authority';
import { BACKUPS } from '../ports/restore.ts';
import type { ScalingCommand } from '../scaling.ts';
import type { Scenario } from '../scenario.ts';
import type { Broken } from '../simulation.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { SimulatedProject } from '../world/project-plan.ts';
import { type ProjectRun, projectRun } from './testing/project-run.ts';

type ScriptAction = ScalingCommand | ((at: ProjectRun) => void);

const up = (ref: string): ScriptAction => ({ kind: 'up', ref });
const FIRST = up('good/1');
const killWebsite: ScriptAction = ({ sim }) => sim.kill('app');
const BREAKING = { trial: 'breaks-old' } as const;
const MOVING = { takeOver: 'works' } as const;
const SHAREABLE = { isShareable: true } as const;
const FULL = { outgrowsDisk: true } as const;
const upAtRisk = (ref: string): ScriptAction => ({ kind: 'up', ref, withoutUndo: true });
const UNTRIED = { trial: 'untried' } as const;
const upUntried = (ref: string): ScriptAction => ({ kind: 'up', ref, accept: ['unrehearsed'] });
const REINDEXING = { trial: 'reindexes' } as const;
const [OLD, NEW] = ['good/1 database worker', 'good/2 database worker'];

interface Script {
  readonly project?: SimulatedProject;
  /** The crashes strike during the last of them. */
  readonly actions: readonly ScriptAction[];
  readonly running: string;
  /** What the last action starts, unless that depends on the timing. */
  readonly starts?: readonly string[];
  readonly restores?: number;
  /** The containers that stay in Docker, for the start that is still due. */
  readonly stopped?: readonly string[];
  /** Only a start after a final stop has a new container for the database (D1). */
  readonly replacedDatabases?: number;
  /** A website runs at every instant. */
  readonly hasNoGap?: true;
}

const SCRIPTS: Readonly<Record<string, Script>> = {
  'a first deployment': { actions: [FIRST], running: OLD, starts: ['migrate good/1', 'database', 'worker'] },
  'a first deployment that fails': {
    actions: [up('exits-after-grant/1')],
    running: '',
    starts: ['migrate exits-after-grant/1', 'database', 'worker'],
    restores: 1,
  },
  'a first deployment that fails with a second port': {
    project: { bypassesRoute: true },
    actions: [up('exits-after-grant/1')],
    running: '',
    starts: ['migrate exits-after-grant/1', 'database', 'worker'],
  },
  'a take-over': {
    project: MOVING,
    actions: [FIRST],
    running: OLD,
    starts: ['copy', 'migrate good/1', 'database', 'worker'],
  },
  'a take-over whose copy fails': { project: { takeOver: 'copy-fails' }, actions: [FIRST], running: 'old', starts: [] },
  'a take-over whose start fails': {
    project: MOVING,
    actions: [up('says-failed/1')],
    running: 'old',
    starts: ['copy', 'migrate says-failed/1', 'database', 'worker'],
  },
  'a take-over after one that failed': {
    project: MOVING,
    actions: [up('says-failed/1'), up('good/2')],
    running: NEW,
    replacedDatabases: 1,
    starts: ['copy', 'migrate good/2', 'database', 'worker'],
  },
  'the correction of a take-over that failed after clients may have written': {
    project: { ...MOVING, bypassesRoute: true },
    actions: [up('says-failed/1'), up('good/2')],
    running: NEW,
    replacedDatabases: 1,
  },
  'a deployment': { actions: [FIRST, up('good/2')], running: NEW, starts: ['migrate good/2', 'worker'] },
  'a deployment that breaks the old version': {
    project: BREAKING,
    actions: [FIRST, up('good/2')],
    running: NEW,
    starts: ['migrate good/2', 'database', 'worker'],
  },
  'an upgrade of its database': {
    project: { trial: 'upgrades' },
    actions: [FIRST, up('good/2')],
    running: NEW,
    starts: ['upgrade', 'migrate good/2', 'database', 'worker'],
  },
  'a failure after an upgrade': {
    project: { trial: 'upgrades' },
    actions: [FIRST, up('exits-after-grant/2')],
    running: OLD,
    starts: ['upgrade', 'migrate exits-after-grant/2', 'database', 'worker', 'database', 'worker'],
    restores: 1,
  },
  'a rollback that rebuilds indexes': {
    project: REINDEXING,
    actions: [FIRST, up('good/2'), { kind: 'rollback', to: null }],
    running: OLD,
    starts: ['upgrade', 'database', 'worker'],
  },
  'new indexes after a down': {
    project: REINDEXING,
    actions: [FIRST, { kind: 'down' }, up('good/2')],
    running: NEW,
    replacedDatabases: 1,
    starts: ['upgrade', 'migrate good/2', 'database', 'worker'],
  },
  'a failure after new indexes': {
    project: REINDEXING,
    actions: [FIRST, up('exits-after-grant/2')],
    running: OLD,
    starts: ['upgrade', 'migrate exits-after-grant/2', 'database', 'worker', 'database', 'worker'],
    restores: 1,
  },
  'a failure that the old version survives': {
    actions: [FIRST, up('says-failed/2')],
    running: OLD,
    starts: ['migrate says-failed/2', 'worker', 'worker'],
  },
  'a version that was not tried, without consent': {
    project: UNTRIED,
    actions: [FIRST, up('good/2')],
    running: OLD,
    starts: [],
    hasNoGap: true,
  },
  'a failure that was not tried': {
    project: UNTRIED,
    actions: [FIRST, upUntried('exits-after-grant/2')],
    running: OLD,
    starts: ['migrate exits-after-grant/2', 'database', 'worker', 'database', 'worker'],
    restores: 1,
  },
  'a rollback that was not tried': {
    project: UNTRIED,
    actions: [FIRST, upUntried('good/2'), { kind: 'rollback', to: null }],
    running: OLD,
    starts: ['worker'],
  },
  'a start that was not tried': {
    project: UNTRIED,
    actions: [FIRST, { kind: 'down' }, up('good/1')],
    running: OLD,
    replacedDatabases: 1,
  },
  'a failure that is undone with its data': {
    project: BREAKING,
    actions: [FIRST, up('exits-after-grant/2')],
    running: OLD,
    starts: ['migrate exits-after-grant/2', 'database', 'worker', 'database', 'worker'],
    restores: 1,
  },
  'a failure after which clients may have written': {
    project: { ...BREAKING, bypassesRoute: true },
    actions: [FIRST, up('exits-after-grant/2')],
    running: '',
    stopped: ['database', 'worker'],
    starts: ['migrate exits-after-grant/2', 'database', 'worker'],
  },
  'a rollback': { actions: [FIRST, up('good/2'), { kind: 'rollback', to: null }], running: OLD, starts: ['worker'] },
  'an overlap': {
    project: SHAREABLE,
    actions: [FIRST, up('good/2')],
    running: NEW,
    starts: ['migrate good/2', 'worker'],
    hasNoGap: true,
  },
  'an overlap that fails': {
    project: SHAREABLE,
    actions: [FIRST, up('says-failed/2')],
    running: OLD,
    starts: ['migrate says-failed/2', 'worker', 'worker'],
    hasNoGap: true,
  },
  'an overlap whose new website exits': {
    project: SHAREABLE,
    actions: [FIRST, up('exits-after-grant/2')],
    running: OLD,
    starts: ['migrate exits-after-grant/2', 'worker', 'worker'],
    hasNoGap: true,
  },
  'an overlap that the trial has not cleared': {
    project: { ...SHAREABLE, ...UNTRIED },
    actions: [FIRST, upUntried('good/2')],
    running: NEW,
    starts: ['migrate good/2', 'database', 'worker'],
  },
  'a rollback with overlap': {
    project: SHAREABLE,
    actions: [FIRST, up('good/2'), { kind: 'rollback', to: null }],
    running: OLD,
    starts: ['worker'],
    hasNoGap: true,
  },
  'new code without room for a snapshot': { project: FULL, actions: [FIRST, up('good/2')], running: OLD, starts: [] },
  'a deployment without a snapshot': {
    project: { ...FULL, ...BREAKING },
    actions: [FIRST, upAtRisk('good/2')],
    running: NEW,
    starts: ['migrate good/2', 'database', 'worker'],
  },
  'a failure without a snapshot': {
    project: { ...FULL, ...BREAKING },
    actions: [FIRST, upAtRisk('exits-after-grant/2')],
    running: OLD,
  },
  'an overlap without a snapshot': {
    project: { ...FULL, ...SHAREABLE },
    actions: [FIRST, upAtRisk('good/2')],
    running: NEW,
    hasNoGap: true,
  },
  'a rollback without room for a snapshot': {
    project: FULL,
    actions: [FIRST, upAtRisk('good/2'), { kind: 'rollback', to: null }],
    running: OLD,
    starts: ['worker'],
  },
  'a start without room for a snapshot': {
    project: FULL,
    actions: [FIRST, { kind: 'down' }, up('good/1')],
    running: OLD,
    replacedDatabases: 1,
  },
  'a restart': { actions: [FIRST, { kind: 'restart' }], running: OLD, starts: ['database', 'worker'] },
  'a death of the website': { actions: [FIRST, killWebsite], running: OLD, starts: [] },
  'a restart of the engine': {
    actions: [FIRST, ({ containers }) => containers.endAll()],
    running: OLD,
    starts: ['database', 'worker'],
  },
  'a reboot': { actions: [FIRST, ({ sim }) => sim.reboot()], running: OLD, starts: ['database', 'worker'] },
  'a down': { actions: [FIRST, { kind: 'down' }], running: '', starts: [] },
  'a restore': {
    actions: [FIRST, { kind: 'restore', file: BACKUPS.good }],
    running: OLD,
    starts: ['database', 'worker'],
    restores: 1,
  },
};

/** `during` may strike while the last action runs. */
async function play(
  { project = {}, actions }: Script,
  faults: Partial<Scenario>,
  broken?: Broken,
  during?: ScriptAction,
) {
  const at = projectRun(project, faults, broken);
  let [from, startsBefore] = [0, 0];
  for (const action of actions) {
    [from, startsBefore] = [at.sim.points, at.containers.starts.length];
    if (action === actions.at(-1) && typeof during === 'function') during(at);
    await (typeof action === 'function' ? action(at) : at.run(action));
    await at.sim.pass(500);
  }
  const to = at.sim.points;
  await at.sim.pass(20_000);
  return { ...at, from, to, starts: at.containers.starts.slice(startsBefore) };
}

for (const [name, script] of Object.entries(SCRIPTS)) {
  test(`C1, D1 and P6 hold for a project in ${name}, wherever the engine dies`, async () => {
    const { running, starts, restores = 0, stopped = [], replacedDatabases = 0 } = script;
    const faultless = await play(script, {});
    assert.deepEqual(
      [faultless.violations(), faultless.running(), faultless.starts, faultless.containers.restores],
      [[], running, starts ?? faultless.starts, restores],
    );
    assert.deepEqual(faultless.inDocker(), { stopped, replacedDatabases });
    if (script.hasNoGap) assert.equal(faultless.gaps(), 0);
    assert.ok(faultless.to > faultless.from + 4);
    for (const crashAt of pointsTried(faultless.from + 1, faultless.to, EVERY_POINT ? 1 : 13)) {
      const crashed = await play(script, { crashAt });
      assert.deepEqual([crashed.violations(), crashed.running(), crashAt], [[], running, crashAt]);
      assert.deepEqual([crashed.inDocker(), crashAt], [{ stopped, replacedDatabases }, crashAt]);
      if (script.hasNoGap) assert.deepEqual([crashed.gaps(), crashAt], [0, crashAt]);
    }
  });
}

const STRIKES: Readonly<Record<string, (at: ProjectRun) => void>> = {
  'the website dies': ({ sim }) => sim.kill('app'),
  'the engine restarts': ({ containers }) => containers.endAll(),
  'the machine reboots': ({ sim }) => sim.reboot(),
};

for (const [name, strike] of Object.entries(STRIKES)) {
  test(`one whole version of a project runs in the end, whenever ${name} during a deployment`, async () => {
    for (const project of [{}, BREAKING, SHAREABLE]) {
      for (const afterMs of pointsTried(0, 300, EVERY_POINT ? 3 : 47)) {
        const script = { project, actions: [FIRST, up('good/2')], running: NEW, starts: [] };
        const struck = await play(script, {}, {}, (at) => at.world.time.after(afterMs, () => strike(at)));
        assert.deepEqual([struck.violations(), struck.inDocker().replacedDatabases, afterMs], [[], 0, afterMs]);
        assert.ok([OLD, NEW].includes(struck.running()), `${struck.running()} after ${afterMs} ms`);
      }
    }
  });
}

test('C5: one of the two projects runs in the end, whenever the machine reboots in a take-over', async () => {
  for (const ref of ['good/1', 'says-failed/1']) {
    for (const afterMs of pointsTried(0, 300, EVERY_POINT ? 3 : 23)) {
      const script = { project: MOVING, actions: [up(ref)], running: OLD };
      const struck = await play(script, {}, {}, ({ world, sim }) => world.time.after(afterMs, () => sim.reboot()));
      assert.deepEqual([struck.violations(), afterMs], [[], afterMs]);
      assert.ok([OLD, 'old'].includes(struck.running()), `${struck.running()} after ${afterMs} ms`);
    }
  }
});

test('the checkers catch a restore over what a kept container wrote, and a container left running', async () => {
  const forgetsKept: typeof decide = (tx, e) => {
    const { keepsUnchanged: _, ...migration } = tx.migration ?? assert.fail();
    return decide({ ...tx, migration }, e);
  };
  const failing = SCRIPTS['a failure that the old version survives'] ?? assert.fail();
  const restoring = await play(
    failing,
    {},
    {
      decide: (tx, e) => (tx.migration?.step === 'migrated' ? forgetsKept(tx, e) : decide(tx, e)),
    },
  );
  assert.match(restoring.violations().join(), /P6/);

  const sparesOld: typeof decide = (tx, e) => {
    const next = decide(tx, e);
    const old = e.target.admitted;
    if (next.kind !== 'act' || !('next' in next.effect) || old === null) return next;
    return { ...next, effect: { ...next.effect, next: old } };
  };
  const overlapping = await play(SCRIPTS['a deployment'] ?? assert.fail(), {}, { decide: sparesOld });
  assert.match(overlapping.violations().join(), /C1/);
  assert.equal(overlapping.gaps(), 1);
});

test('a down leaves no container, whichever of its steps is the engine’s last', async () => {
  const down = SCRIPTS['a down'] ?? assert.fail();
  const { from, to } = await play(down, {});
  for (const crashAt of pointsTried(from + 1, to, 1)) {
    const crashed = await play(down, { crashAt });
    assert.deepEqual(
      [crashed.violations(), crashed.running(), crashed.inDocker().stopped, crashAt],
      [[], '', [], crashAt],
    );
  }
});
