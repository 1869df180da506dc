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

type Deed = ScalingCommand | ((at: ProjectRun) => void);

const up = (ref: string): Deed => ({ kind: 'up', ref });
const FIRST = up('good/1');
const killWebsite: Deed = ({ sim }) => sim.kill('app');
const BREAKING = { trial: 'breaks-old' } as const;
const MOVING = { takeOver: 'works' } as const;
const SHAREABLE = { isShareable: true } as const;
const FULL = { outgrowsDisk: true } as const;
const upAtRisk = (ref: string): Deed => ({ kind: 'up', ref, withoutUndo: true });
const REINDEXING = { trial: 'reindexes' } as const;
const [OLD, NEW] = ['good/1 database worker', 'good/2 database worker'];

interface Course {
  readonly project?: SimulatedProject;
  /** The crashes strike during the last of them. */
  readonly deeds: readonly Deed[];
  readonly running: string;
  /** What the last deed starts, unless that depends on the timing. */
  readonly starts?: readonly string[];
  readonly restores?: number;
  /** A website runs at every instant. */
  readonly hasNoGap?: true;
}

const COURSES: Readonly<Record<string, Course>> = {
  'a first deployment': { deeds: [FIRST], running: OLD, starts: ['migrate good/1', 'database', 'worker'] },
  'a first deployment that fails': {
    deeds: [up('exits-after-grant/1')],
    running: '',
    starts: ['migrate exits-after-grant/1', 'database', 'worker'],
    restores: 1,
  },
  'a first deployment that fails with a second port': {
    project: { bypassesRoute: true },
    deeds: [up('exits-after-grant/1')],
    running: '',
    starts: ['migrate exits-after-grant/1', 'database', 'worker'],
  },
  'a take-over': {
    project: MOVING,
    deeds: [FIRST],
    running: OLD,
    starts: ['copy', 'migrate good/1', 'database', 'worker'],
  },
  'a take-over whose copy fails': { project: { takeOver: 'copy-fails' }, deeds: [FIRST], running: 'old', starts: [] },
  'a take-over whose start fails': {
    project: MOVING,
    deeds: [up('says-failed/1')],
    running: 'old',
    starts: ['copy', 'migrate says-failed/1', 'database', 'worker'],
  },
  'a take-over after one that failed': {
    project: MOVING,
    deeds: [up('says-failed/1'), up('good/2')],
    running: NEW,
    starts: ['copy', 'migrate good/2', 'database', 'worker'],
  },
  'the correction of a take-over that failed after clients may have written': {
    project: { ...MOVING, bypassesRoute: true },
    deeds: [up('says-failed/1'), up('good/2')],
    running: NEW,
  },
  'a deployment': { deeds: [FIRST, up('good/2')], running: NEW, starts: ['migrate good/2', 'worker'] },
  'a deployment that breaks the old version': {
    project: BREAKING,
    deeds: [FIRST, up('good/2')],
    running: NEW,
    starts: ['migrate good/2', 'database', 'worker'],
  },
  'an upgrade of its database': {
    project: { trial: 'upgrades' },
    deeds: [FIRST, up('good/2')],
    running: NEW,
    starts: ['upgrade', 'migrate good/2', 'database', 'worker'],
  },
  'a failure after an upgrade': {
    project: { trial: 'upgrades' },
    deeds: [FIRST, up('exits-after-grant/2')],
    running: OLD,
    starts: ['upgrade', 'migrate exits-after-grant/2', 'database', 'worker', 'database', 'worker'],
    restores: 1,
  },
  'a rollback that rebuilds indexes': {
    project: REINDEXING,
    deeds: [FIRST, up('good/2'), { kind: 'rollback', to: null }],
    running: OLD,
    starts: ['upgrade', 'database', 'worker'],
  },
  'new indexes after a down': {
    project: REINDEXING,
    deeds: [FIRST, { kind: 'down' }, up('good/2')],
    running: NEW,
    starts: ['upgrade', 'migrate good/2', 'database', 'worker'],
  },
  'a failure after new indexes': {
    project: REINDEXING,
    deeds: [FIRST, up('exits-after-grant/2')],
    running: OLD,
    starts: ['upgrade', 'migrate exits-after-grant/2', 'database', 'worker', 'database', 'worker'],
    restores: 1,
  },
  'a failure that the old version survives': {
    deeds: [FIRST, up('says-failed/2')],
    running: OLD,
    starts: ['migrate says-failed/2', 'worker', 'worker'],
  },
  'a failure that was not tried': {
    project: { trial: 'untried' },
    deeds: [FIRST, up('exits-after-grant/2')],
    running: OLD,
    starts: ['migrate exits-after-grant/2', 'worker', 'worker'],
  },
  'a failure that is undone with its data': {
    project: BREAKING,
    deeds: [FIRST, up('exits-after-grant/2')],
    running: OLD,
    starts: ['migrate exits-after-grant/2', 'database', 'worker', 'database', 'worker'],
    restores: 1,
  },
  'a failure after which clients may have written': {
    project: { ...BREAKING, bypassesRoute: true },
    deeds: [FIRST, up('exits-after-grant/2')],
    running: '',
    starts: ['migrate exits-after-grant/2', 'database', 'worker'],
  },
  'a rollback': { deeds: [FIRST, up('good/2'), { kind: 'rollback', to: null }], running: OLD, starts: ['worker'] },
  'an overlap': {
    project: SHAREABLE,
    deeds: [FIRST, up('good/2')],
    running: NEW,
    starts: ['migrate good/2', 'worker'],
    hasNoGap: true,
  },
  'an overlap that fails': {
    project: SHAREABLE,
    deeds: [FIRST, up('says-failed/2')],
    running: OLD,
    starts: ['migrate says-failed/2', 'worker', 'worker'],
    hasNoGap: true,
  },
  'an overlap whose new website exits': {
    project: SHAREABLE,
    deeds: [FIRST, up('exits-after-grant/2')],
    running: OLD,
    starts: ['migrate exits-after-grant/2', 'worker', 'worker'],
    hasNoGap: true,
  },
  'an overlap that the trial has not cleared': {
    project: { ...SHAREABLE, trial: 'untried' },
    deeds: [FIRST, up('good/2')],
    running: NEW,
    starts: ['migrate good/2', 'worker'],
  },
  'a rollback with overlap': {
    project: SHAREABLE,
    deeds: [FIRST, up('good/2'), { kind: 'rollback', to: null }],
    running: OLD,
    starts: ['worker'],
    hasNoGap: true,
  },
  'new code without room for a snapshot': { project: FULL, deeds: [FIRST, up('good/2')], running: OLD, starts: [] },
  'a deployment without a snapshot': {
    project: { ...FULL, ...BREAKING },
    deeds: [FIRST, upAtRisk('good/2')],
    running: NEW,
    starts: ['migrate good/2', 'database', 'worker'],
  },
  'a failure without a snapshot': {
    project: { ...FULL, ...BREAKING },
    deeds: [FIRST, upAtRisk('exits-after-grant/2')],
    running: OLD,
  },
  'an overlap without a snapshot': {
    project: { ...FULL, ...SHAREABLE },
    deeds: [FIRST, upAtRisk('good/2')],
    running: NEW,
    hasNoGap: true,
  },
  'a rollback without room for a snapshot': {
    project: FULL,
    deeds: [FIRST, upAtRisk('good/2'), { kind: 'rollback', to: null }],
    running: OLD,
    starts: ['worker'],
  },
  'a start without room for a snapshot': {
    project: FULL,
    deeds: [FIRST, { kind: 'down' }, up('good/1')],
    running: OLD,
  },
  'a restart': { deeds: [FIRST, { kind: 'restart' }], running: OLD, starts: ['database', 'worker'] },
  'a death of the website': { deeds: [FIRST, killWebsite], running: OLD, starts: [] },
  'a restart of the engine': {
    deeds: [FIRST, ({ containers }) => containers.endAll()],
    running: OLD,
    starts: ['database', 'worker'],
  },
  'a reboot': { deeds: [FIRST, ({ sim }) => sim.reboot()], running: OLD, starts: ['database', 'worker'] },
  'a down': { deeds: [FIRST, { kind: 'down' }], running: '', starts: [] },
  'a restore': {
    deeds: [FIRST, { kind: 'restore', file: BACKUPS.good }],
    running: OLD,
    starts: ['database', 'worker'],
    restores: 1,
  },
};

/** `during` may strike while the last deed runs. */
async function play({ project = {}, deeds }: Course, faults: Partial<Scenario>, broken?: Broken, during?: Deed) {
  const at = projectRun(project, faults, broken);
  let [from, startsBefore] = [0, 0];
  for (const deed of deeds) {
    [from, startsBefore] = [at.sim.points, at.containers.starts.length];
    if (deed === deeds.at(-1) && typeof during === 'function') during(at);
    await (typeof deed === 'function' ? deed(at) : at.run(deed));
    await at.sim.pass(500);
  }
  const to = at.sim.points;
  await at.sim.pass(20_000);
  return { ...at, from, to, starts: at.containers.starts.slice(startsBefore) };
}

for (const [name, course] of Object.entries(COURSES)) {
  test(`C1 and P6 hold for a project in ${name}, wherever the engine dies`, async () => {
    const { running, starts, restores = 0 } = course;
    const calm = await play(course, {});
    assert.deepEqual(
      [calm.violations(), calm.running(), calm.starts, calm.containers.restores],
      [[], running, starts ?? calm.starts, restores],
    );
    if (course.hasNoGap) assert.equal(calm.gaps(), 0);
    assert.ok(calm.to > calm.from + 4);
    for (const crashAt of pointsTried(calm.from + 1, calm.to, EVERY_POINT ? 1 : 13)) {
      const crashed = await play(course, { crashAt });
      assert.deepEqual([crashed.violations(), crashed.running(), crashAt], [[], running, crashAt]);
      if (course.hasNoGap) assert.deepEqual([crashed.gaps(), crashAt], [0, crashAt]);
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
        const course = { project, deeds: [FIRST, up('good/2')], running: NEW, starts: [] };
        const struck = await play(course, {}, {}, (at) => at.world.time.after(afterMs, () => strike(at)));
        assert.deepEqual([struck.violations(), afterMs], [[], afterMs]);
        assert.ok([OLD, NEW].includes(struck.running()), `${struck.running()} after ${afterMs} ms`);
      }
    }
  });
}

test('C5: one of the two projects runs in the end, whenever the machine reboots in a take-over', async () => {
  for (const ref of ['good/1', 'says-failed/1']) {
    for (const afterMs of pointsTried(0, 300, EVERY_POINT ? 3 : 23)) {
      const course = { project: MOVING, deeds: [up(ref)], running: OLD };
      const struck = await play(course, {}, {}, ({ world, sim }) => world.time.after(afterMs, () => sim.reboot()));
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
  const failing = COURSES['a failure that the old version survives'] ?? assert.fail();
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
  const overlapping = await play(COURSES['a deployment'] ?? assert.fail(), {}, { decide: sparesOld });
  assert.match(overlapping.violations().join(), /C1/);
  assert.equal(overlapping.gaps(), 1);
});
