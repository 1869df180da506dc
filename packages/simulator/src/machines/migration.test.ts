import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FleetPorts, MachinePorts } from '@idunn/authority';
import { refusal, refused } from '@idunn/kernel';
import type { Scenario } from '../scenario.ts';
import type { Report } from '../simulation.ts';
import { running } from '../testing/revocations.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import type { Behaviour } from '../world/behaviour.ts';
import type { SimulatedMigration } from '../world/migrations.ts';
import type { TargetShape } from '../world/sources.ts';
import { EPOCH_MS, RAVEN } from './testing/link.ts';
import { INJECTED_FAULTS, ProtocolRun } from './testing/protocol.ts';
import { apart, COMMAND_MS, cutEverywhere, runApart, scriptOf, THERE } from './testing/script.ts';

function migrating(migration: SimulatedMigration, behaviour: Behaviour = 'good', shape: TargetShape = THERE): Scenario {
  const serving = scriptOf('none', { ...shape, migration });
  const next = { target: 'app', atMs: COMMAND_MS, behaviour, revision: 2, newSchema: true } as const;
  return { ...serving, deploys: [...serving.deploys, next] };
}

const RESTORE: Scenario = { ...scriptOf('none'), orders: [{ atMs: COMMAND_MS, kind: 'restore', target: 'app' }] };
const ADMITTED = 'admitted good/2! backed-up began';
const RESTORED = 'admitted good/1 put-back';
const UNDONE = 'rolled-back good/1 backed-up began put-back';

/** Each script, and how it must end whatever happens to the link. */
const SCRIPTS: readonly (readonly [name: string, Scenario, end: string])[] = [
  ['a migration', migrating({}), ADMITTED],
  ['a failed migration', migrating({ fails: 'run' }), UNDONE],
  ['a restore', RESTORE, RESTORED],
  ['an irreversible failure', migrating({ fails: 'run', irreversible: true }), 'operator-required backed-up began'],
  ['a migration that hangs', migrating({ fails: 'hanging' }), UNDONE],
  ['a candidate that cannot start', migrating({}, 'exits-at-start'), UNDONE],
  ['a migration of two stores', migrating({}, 'good', { ...THERE, stores: 2 }), ADMITTED],
  ['a migration at the start', migrating({ atStart: true }, 'good', { ...THERE, attended: true }), ADMITTED],
  ['a fresh root', migrating({ freshRoot: true }), ADMITTED],
];

/** The violations, the last deployment's outcome, the build that runs, and what was done to the state. */
function endOf(report: Report): string {
  const { violations, results, world } = report;
  const steps = world.ledger.of('migration').flatMap(({ step }) => (step === 'ended' ? [] : step));
  const broken = violations.map(({ of, detail }) => `${of}: ${detail}`);
  return [...broken, results.at(-1)?.outcome, ...running(report), ...steps].join(' ');
}

async function overProtocol(
  scenario: Scenario,
  injectedFaults: ConstructorParameters<typeof ProtocolRun>[0]['injectedFaults'],
) {
  const run = new ProtocolRun({ scenario, injectedFaults });
  const end = endOf(await run.sim.run());
  return { run, end: [...run.broken, end].join(' ') };
}

/** The narrow form strikes only where the host has changed the state and the daemon does not know it yet. */
const NARROW = ['cut after migration.run', 'hub-crash after restore.replace', 'agent-restart after restore.replace'];
/** The wide form strikes before and after each of these. */
const STEPS = / (?:migration\.|restore\.|lease\.swap|workload\.(?:start|stop)|channel\.grant)/;

for (const [index, [name, scenario, expected]] of SCRIPTS.slice(0, EVERY_POINT ? undefined : NARROW.length).entries()) {
  test(`I1, I6: over the real protocol, ${name} ends the same way whatever happens at any step`, async () => {
    const faultless = await overProtocol(scenario, []);
    assert.equal(faultless.end, expected);
    const wrong: string[] = [];
    let struck = 0;
    for (const what of INJECTED_FAULTS) {
      for (const [at, call] of faultless.run.points.entries()) {
        if (!(EVERY_POINT ? STEPS.test(call) : NARROW[index] === `${what} ${call}`)) continue;
        const { run, end } = await overProtocol(scenario, [{ what, point: at + 1 }]);
        struck += run.counts.struck;
        if (end !== expected) wrong.push(`${what} at ${at + 1} (${call}): ${end}`);
      }
    }
    assert.deepEqual([wrong, struck > 0], [[], true]);
  });
}

const LONG_CUT = { forMs: 130_000, noticedAfterMs: 8_000 };

for (const [name, scenario, expected] of SCRIPTS.slice(0, EVERY_POINT ? undefined : 1)) {
  test(`I10: no deadline of ${name} runs out in a long silence`, async () => {
    const runs = await cutEverywhere(scenario, LONG_CUT, { stride: EVERY_POINT ? 3 : 29 });
    const wrong = runs.flatMap(({ at, report }) => (endOf(report) === expected ? [] : `${at}: ${endOf(report)}`));
    assert.deepEqual([wrong, runs.length > 0], [[], true]);
  });
}

test('I10: a silence between a restore and its restart is not charged as a failed restart', async () => {
  const { sim, network } = apart(RESTORE);
  await sim.run();
  const points = network.points.filter(({ atMs }) => atMs >= EPOCH_MS + COMMAND_MS);
  const names = points.map(({ name }) => name);
  const point = names.indexOf('before check', names.indexOf('after replace')) + 1;
  assert.ok(point > 0);
  const report = await runApart({ ...RESTORE, cuts: [{ ...LONG_CUT, atMs: COMMAND_MS, point }] });
  assert.equal(endOf(report), RESTORED);
});

test('I6: a run that a reboot of its machine interrupts is undone, and is not started again', async () => {
  const cut = { atMs: COMMAND_MS + 300, forMs: 100, noticedAfterMs: 0, meanwhile: 'reboot-there' } as const;
  const report = await runApart({ ...migrating({ fails: 'hanging' }), cuts: [cut] });
  assert.equal(endOf(report), UNDONE);
  assert.match(report.results.at(-1)?.refusal?.reason ?? '', /was interrupted/);
  assert.equal(report.results.at(-1)?.refusal?.remedy, 'Run idunn up again.');
});

test('I10: an agent that refuses the repeat of a restore has not said that the old state is whole', async () => {
  for (const [, scenario, expected] of SCRIPTS.slice(1, 3)) {
    const ports = (given: object): FleetPorts => {
      const fleet = given as FleetPorts;
      const raven = fleet.on(RAVEN);
      const restore = raven.restore ?? assert.fail();
      let calls = 0;
      const refusing: MachinePorts = {
        ...raven,
        restore: {
          verify: (...asked) => restore.verify(...asked),
          replace: async (...asked) =>
            (calls += 1) === 1
              ? refused(refusal('agent-not-granted', 'The grant was withdrawn.'))
              : restore.replace(...asked),
        },
      };
      return { ...fleet, on: (machine) => (machine === RAVEN ? refusing : fleet.on(machine)) };
    };
    assert.equal(endOf(await runApart(scenario, { ports })), expected);
  }
});
