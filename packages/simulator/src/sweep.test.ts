import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from './run.ts';
import { scenarioOf, twoDeploys } from './scenario.ts';
import { sweep } from './sweep.ts';
import { STRIDE } from './testing/stride.ts';
import type { Behaviour } from './world/behaviour.ts';

const told = ({ failing }: Awaited<ReturnType<typeof sweep>>) =>
  failing.map(({ crashAt, report }) => ({ crashAt, violations: report.violations, crashes: report.crashes }));

test('I6: a deployment over an incumbent goes on from a death at every write and around every effect', async () => {
  const swept = await sweep(twoDeploys('good'));
  assert.deepEqual(told(swept), []);
  assert.deepEqual([...swept.outcomes], ['admitted']);
  assert.ok(swept.points > 140, `${swept.points} crash points`);
});

test('I6: the same with a state of three stores, torn between any two of them', async () => {
  const swept = await sweep(twoDeploys('good', { stores: 3, routed: true }));
  assert.deepEqual(told(swept), []);
});

test('I6: a return after the fence goes on from a death at every step', async () => {
  const swept = await sweep(twoDeploys('says-failed'));
  assert.deepEqual(told(swept), []);
  assert.deepEqual([...swept.outcomes], ['rolled-back']);
});

test('I6: an incumbent that only its end can fence, and a target without state or route', async () => {
  const faultless = twoDeploys('good');
  const stray = faultless.deploys.map((deploy, index) =>
    index === 0 ? { ...deploy, behaviour: 'own-database' as const } : deploy,
  );
  assert.deepEqual(told(await sweep({ ...faultless, deploys: stray }, {}, STRIDE)), []);
  assert.deepEqual(told(await sweep(twoDeploys('good', { stores: 0, routed: false }), {}, STRIDE)), []);
});

const OUTCOMES: readonly [Behaviour, string, string | null][] = [
  ['good', 'admitted', null],
  ['exits-at-start', 'aborted', 'candidate-exited'],
  ['never-warms', 'aborted', 'candidate-never-warming'],
  ['never-active', 'rolled-back', 'candidate-never-active'],
  ['lies-about-incarnation', 'aborted', 'incarnation-mismatch'],
  ['other-binary', 'aborted', 'executable-mismatch'],
  ['claims-early', 'aborted', 'wrote-before-lease'],
  ['exits-after-grant', 'rolled-back', 'candidate-exited'],
  ['exits-once-after-grant', 'admitted', null],
  ['says-failed', 'rolled-back', 'candidate-failed'],
  ['build-fails', 'aborted', 'step-failed'],
  ['other-endpoint', 'aborted', 'endpoint-mismatch'],
  ['other-schema', 'aborted', 'schema-mismatch'],
  ['other-capability', 'aborted', 'capability-mismatch'],
  ['other-process', 'aborted', 'runtime-identity-mismatch'],
  ['leaves-the-observer-out', 'rolled-back', 'candidate-never-ready'],
  ['flaps-when-active', 'admitted', null],
  ['replays-presence', 'admitted', null],
];

test('I1: an incumbent that says it gave its lease up and writes on is fenced by the row', async () => {
  const faultless = twoDeploys('good');
  const deploys = faultless.deploys.map((one, at) =>
    at === 0 ? { ...one, behaviour: 'feigns-relinquish' as const } : one,
  );
  let wroteOn = 0;
  // A write seldom falls between the question and the move of the row: about once in sixteen runs.
  for (let seed = 1; seed <= 20 || (wroteOn === 0 && seed <= 400); seed += 1) {
    const { results, violations, world } = await run({ ...faultless, seed, deploys });
    assert.deepEqual(violations, []);
    assert.equal(results[1]?.outcome, 'admitted');
    const [asked] = world.ledger.of('asked');
    assert.ok(asked !== undefined);
    wroteOn += world.ledger
      .of('write')
      .filter((one) => one.activation === asked.activation && one.atMs > asked.atMs).length;
  }
  assert.ok(wroteOn > 0, 'it wrote on until its row moved');
});

test('F5: a build whose health answers 301 for ever is told so, with status and body', async () => {
  const { results, violations } = await run(twoDeploys('redirects-for-ever'));
  assert.deepEqual(violations, []);
  const result = results[1];
  assert.ok(result?.refusal);
  assert.deepEqual([result.outcome, result.refusal.code], ['rolled-back', 'route-not-observed']);
  const { probe } = result.refusal.detail as { probe: { status: number; body: string } };
  assert.deepEqual([probe.status, probe.body], [301, 'moved to /login']);
});

test('F7: a build without state that warms up and never says active is told so', async () => {
  const { results, violations } = await run(twoDeploys('never-active', { stores: 0, routed: false }));
  assert.deepEqual(violations, []);
  assert.equal(results[1]?.refusal?.code, 'candidate-never-active');
});

for (const [behaviour, outcome, code] of OUTCOMES) {
  const words = code === null ? '' : ` as ${code}, with its last words`;
  test(`F7, F18: a build that ${behaviour} ends ${outcome}${words}`, async () => {
    const { results, violations } = await run(twoDeploys(behaviour));
    assert.deepEqual(violations, []);
    assert.equal(results[1]?.outcome, outcome);
    assert.equal(results[1]?.refusal?.code ?? null, code);
    if (code !== null && behaviour !== 'build-fails') {
      assert.match(JSON.stringify(results[1]?.refusal?.detail), /the last line of act-/);
    }
  });
}

test('a bucket of seeds: every transaction ends, nothing is lost, no invariant is broken', async () => {
  const outcomes = new Set<string>();
  for (let seed = 10_000; seed < 10_060; seed += 1) {
    const report = await run(scenarioOf(seed));
    assert.deepEqual(report.violations, [], `npm run simulate -- --seeds 1 --from ${seed}`);
    for (const result of report.results) outcomes.add(result?.outcome ?? 'open');
  }
  for (const outcome of ['admitted', 'aborted', 'rolled-back', 'unchanged']) assert.ok(outcomes.has(outcome), outcome);
});

test('a seed replays exactly', async () => {
  const [first, second] = [await run(scenarioOf(77)), await run(scenarioOf(77))];
  assert.deepEqual(first.world.ledger.entries, second.world.ledger.entries);
});
