import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '@idunn/authority';
import { claimed } from '../checkers/claimed.ts';
import type { HomeScenario } from '../home.ts';
import { NO_FAULTS, type Scenario } from '../scenario.ts';
import type { Broken } from '../simulation.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { SimulatedProject } from '../world/project-plan.ts';
import { type ProjectRun, projectRun } from './testing/project-run.ts';

/** The release that is deployed here, and the one that arrives. */
const [DEPLOYED, ARRIVING] = ['good/1', 'good/9'];
const MOVES_FROM_MS = 3_000;
const LEAVES = { atMs: MOVES_FROM_MS, what: 'leaves' } as const;
const ARRIVES = { atMs: MOVES_FROM_MS + 1_000, what: 'arrives' } as const;
const REPLICATED: SimulatedProject = { isShareable: true, replicas: { [DEPLOYED]: 3, [ARRIVING]: 2 } };
const runs = (ref: string, count = 1): string => `${`${ref} `.repeat(count)}database worker`;
const reboot = ({ sim }: ProjectRun): void => sim.reboot();

interface Script extends Partial<Omit<HomeScenario, 'target'>> {
  readonly project?: SimulatedProject;
  /** It follows the first deployment. The crashes strike from then on. */
  readonly action?: (at: ProjectRun) => unknown;
  readonly running: string;
  /** What starts after the first deployment. No arrival runs the one-off containers (R10). */
  readonly starts?: readonly string[];
  /** The containers that stay in Docker. */
  readonly stopped?: readonly string[];
}

const SCRIPTS: Readonly<Record<string, Script>> = {
  'a leave': { moves: [LEAVES], running: '', starts: [] },
  'a move away and back': { moves: [LEAVES, ARRIVES], running: runs(ARRIVING), starts: ['database', 'worker'] },
  'a leave that cannot flush': { moves: [{ ...LEAVES, what: 'returns' }], running: runs(ARRIVING) },
  'an arrival that fails': { moves: [LEAVES, ARRIVES], behaviour: 'says-failed', running: '' },
  'a boot of the home': { action: reboot, running: runs(DEPLOYED), starts: ['database', 'worker'] },
  'a boot after a failover': { action: reboot, afterBoot: 'elsewhere', running: '', starts: [] },
  'a leave with replicas': { project: REPLICATED, moves: [LEAVES], running: '', starts: [] },
  'a move back with replicas': { project: REPLICATED, moves: [LEAVES, ARRIVES], running: runs(ARRIVING, 2) },
  'a boot of the home with replicas': { project: REPLICATED, action: reboot, running: runs(DEPLOYED, 3) },
  'a boot after a failover with replicas': { project: REPLICATED, action: reboot, afterBoot: 'elsewhere', running: '' },
  'a boot behind the bucket with replicas': {
    project: REPLICATED,
    action: reboot,
    afterBoot: 'arrives',
    running: runs(ARRIVING, 2),
  },
};

async function play(script: Script, faults: Partial<Scenario> = {}, broken?: Broken) {
  const { project = {}, action, running: _running, starts: _starts, moves = [], ...more } = script;
  const home: HomeScenario = { target: 'app', moves, ...more };
  const at = projectRun(project, { ...faults, home }, broken, { region: true });
  const { world, sim, containers } = at;
  await at.run({ kind: 'up', ref: DEPLOYED });
  await sim.pass(500);
  const [from, started] = [sim.points, containers.starts.length];
  await action?.(at);
  await sim.pass(MOVES_FROM_MS + 3_000 - world.time.nowMs);
  const to = sim.points;
  await sim.pass(40_000);
  const scenario = { ...NO_FAULTS, seed: 2, deploys: [], shapes: sim.shapes, home };
  const unclaimed = claimed({ world, scenario, ended: true });
  const violations = [...at.violations(), ...unclaimed.map(({ detail }) => detail)];
  return { ...at, from, to, violations, starts: containers.starts.slice(started) };
}

for (const [name, script] of Object.entries(SCRIPTS)) {
  test(`R1 and C1 hold for a project in ${name}, wherever the engine dies`, async () => {
    const faultless = await play(script);
    assert.deepEqual([faultless.violations, faultless.running()], [[], script.running]);
    assert.deepEqual(faultless.inDocker().stopped, script.stopped ?? []);
    if (script.starts !== undefined) assert.deepEqual(faultless.starts, script.starts);
    for (const crashAt of pointsTried(faultless.from + 1, faultless.to, EVERY_POINT ? 1 : 23)) {
      const crashed = await play(script, { crashAt });
      assert.deepEqual([crashed.violations, crashed.running(), crashAt], [[], script.running, crashAt]);
      assert.deepEqual([crashed.inDocker(), crashAt], [faultless.inDocker(), crashAt]);
    }
  });
}

const deploy = (at: ProjectRun): Promise<unknown> => at.run({ kind: 'up', ref: 'good/2' });
const DEPLOYMENTS: Readonly<Record<string, SimulatedProject>> = {
  'stops every container': { trial: 'breaks-old' },
  'spares the database': {},
  overlaps: { isShareable: true },
};

/** Whether the copy was pinned after the new release was announced, and before it got its grant. */
function wasPinnedInTime({ world }: Pick<ProjectRun, 'world'>): boolean {
  const kinds = world.ledger.entries.map(({ kind }) => kind);
  const announcedAt = world.ledger.entries.findLastIndex(({ kind }) => kind === 'announced');
  const grantedAt = kinds.indexOf('granted', announcedAt);
  return grantedAt > 0 && kinds.slice(announcedAt, grantedAt).includes('pinned');
}

for (const [name, project] of Object.entries(DEPLOYMENTS)) {
  test(`R10: a deployment that ${name} pins the copy before the new release starts`, async () => {
    const script = { project, action: deploy, running: runs('good/2') };
    const faultless = await play(script);
    for (const crashAt of pointsTried(faultless.from + 1, faultless.to, EVERY_POINT ? 1 : 23)) {
      const crashed = await play(script, { crashAt });
      const seen = [crashed.violations, crashed.running(), wasPinnedInTime(crashed), crashAt];
      assert.deepEqual(seen, [[], script.running, true, crashAt]);
    }
    assert.deepEqual(
      [faultless.violations, faultless.running(), wasPinnedInTime(faultless)],
      [[], script.running, true],
    );
  });
}

test('a leave that kept the database running would be caught', async () => {
  const sparing: Broken = {
    decide(tx, e) {
      const next = decide(tx, e);
      const { admitted } = e.target;
      if (tx.request.kind !== 'leave' || next.kind !== 'act' || admitted === null) return next;
      const { effect } = next;
      const kept = { next: { plan: admitted.plan, release: admitted.release } };
      const stops = effect.kind === 'end-process' || effect.kind === 'stop-kept';
      return stops ? { ...next, effect: { ...effect, ...kept } } : next;
    },
  };
  const { violations } = await play({ moves: [LEAVES], running: '' }, {}, sparing);
  assert.match(violations.join(), /database.* was removed without a stop/);
});
