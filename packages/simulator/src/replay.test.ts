import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EnginePorts, ReplayPort } from '@idunn/authority';
import { ok, refusal, refused } from '@idunn/kernel';
import { run, twoDeploys } from './index.ts';

const SCENARIO = twoDeploys('good', { stores: 1, routed: true, attended: true });
const replaying = (replay: ReplayPort) => ({ ports: (ports: EnginePorts): EnginePorts => ({ ...ports, replay }) });

test('I7: a page that the replay finds broken aborts the deployment, wherever the engine dies', async () => {
  const broken = replaying(async () => refused(refusal('rehearsal-failed', 'A page is broken.')));
  const scenario = twoDeploys('exits-at-start', { stores: 0, routed: true, attended: true });
  const { begun, points } = await run(scenario, broken);
  for (let crashAt = (begun.at(-1) ?? 0) + 1; crashAt <= points; crashAt++) {
    const { violations, results } = await run({ ...scenario, crashAt }, broken);
    assert.deepEqual([violations, results.at(-1)?.refusal?.reason], [[], 'A page is broken.']);
  }
});

test('a rollback has no replay', async () => {
  let replays = 0;
  const counting = replaying(async () => ok({ note: `replay ${++replays}`, warnings: [] }));
  const back = { target: 'app', atMs: 3_000, behaviour: 'good', revision: 1, rollback: true } as const;
  const { results } = await run({ ...SCENARIO, deploys: [...SCENARIO.deploys, back] }, counting);
  assert.deepEqual([results.length, results.at(-1)?.refusal, replays], [3, null, 1]);
});

test('a replay that cannot run asks first if the service has data, and else stops nothing', async () => {
  const faulty = replaying(() => Promise.reject(new Error('No.')));
  const withData = (await run(SCENARIO, faulty)).results.at(-1);
  assert.equal(withData?.outcome, 'aborted');
  assert.match(JSON.stringify(withData?.refusal), /"consent":"unrehearsed"/);

  const withoutData = await run(twoDeploys('good', { stores: 0, routed: true, attended: true }), faulty);
  assert.equal(withoutData.results.at(-1)?.outcome, 'admitted');
});
