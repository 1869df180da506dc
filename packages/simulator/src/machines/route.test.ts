import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../simulation.ts';
import { pointsTried } from '../sweep.ts';
import { running } from '../testing/revocations.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import { EPOCH_MS } from './testing/link.ts';
import { ProtocolRun } from './testing/protocol.ts';
import { apart, COMMAND_MS, cutEverywhere, scriptOf, THERE } from './testing/script.ts';

const ROUTED = { ...THERE, routed: true };
const CUTS = {
  'a reset': { forMs: 100, noticedAfterMs: 0 },
  'a cut that outlasts the hold': { forMs: 12_000, noticedAfterMs: 8_000 },
  'a cut in which the daemon dies': { forMs: 4_000, noticedAfterMs: 2_000, meanwhile: 'death' },
} as const;

const said = ({ violations }: Report): string[] => violations.map(({ of, detail }) => `${of}: ${detail}`);

for (const [name, cut] of Object.entries(CUTS)) {
  for (const command of EVERY_POINT ? (['up', 'first', 'remove'] as const) : (['up'] as const)) {
    test(`I3, I12: ${command} of a routed target on an agent ends well through ${name} at any call`, async () => {
      const runs = await cutEverywhere(scriptOf(command, ROUTED), cut, { stride: EVERY_POINT ? 1 : 29 });
      assert.ok(runs.length >= 1);
      for (const { at, report } of runs) {
        const left = { up: ['good/2'], first: ['good/1'], remove: [] }[command];
        assert.deepEqual([said(report), running(report)], [[], left], at);
        assert.equal(report.world.route('app')?.members.length ?? 0, left.length, at);
      }
    });
  }
}

test('the incumbent serves again while the link that asked for a hold stays silent', async () => {
  const faultless = apart(scriptOf('up', ROUTED));
  await faultless.sim.run();
  const points = faultless.network.points.filter(({ atMs }) => atMs >= EPOCH_MS + COMMAND_MS);
  const point = points.findIndex(({ name }) => name === 'after hold') + 1;
  assert.ok(point > 0);
  const cuts = [{ atMs: COMMAND_MS, point, forMs: 20_000, noticedAfterMs: 8_000 }];
  const report = await apart({ ...scriptOf('up', ROUTED), cuts }).sim.run();
  const [down, up] = report.world.ledger.of('link').map(({ atMs }) => atMs);
  const acked = report.world.ledger.of('acked').filter(({ atMs }) => atMs > (down ?? 0) + 1_000 && atMs < (up ?? 0));
  assert.ok(acked.length > 0);
  assert.deepEqual([said(report), running(report)], [[], ['good/2']]);
});

for (const what of ['reset', 'agent-restart'] as const) {
  test(`I3: a routed handover ends well over the real protocol: ${what}`, async () => {
    const scenario = scriptOf('up', ROUTED);
    const faultless = new ProtocolRun({ scenario, injectedFaults: [] });
    assert.deepEqual(said(await faultless.sim.run()), []);
    const publish = faultless.points.indexOf('after route.publish') + 1;
    for (const point of EVERY_POINT ? pointsTried(1, faultless.points.length, 1) : [publish]) {
      const run = new ProtocolRun({ scenario, injectedFaults: [{ what, point }] });
      const report = await run.sim.run();
      const found = [run.broken, said(report), run.counts.struck, running(report)];
      assert.deepEqual(found, [[], [], 1, ['good/2']], `at ${faultless.points[point - 1]}`);
    }
  });
}
