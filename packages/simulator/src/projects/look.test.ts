import assert from 'node:assert/strict';
import { test } from 'node:test';
import { POLL_ACTOR, type ReplayPort } from '@idunn/authority';
import { asking, ok, questionsOf, refused, unanswered } from '@idunn/kernel';
import type { ScalingCommand } from '../scaling.ts';
import type { Scenario } from '../scenario.ts';
import { pointsTried } from '../sweep.ts';
import { EVERY_POINT } from '../testing/stride.ts';
import { type ProjectRun, projectRun } from './testing/project-run.ts';

const [OLD, NEW] = ['good/1 database worker', 'good/2 database worker'];
const SETTLE_MS = 5_000;

async function statusOf({ sim, until }: ProjectRun) {
  await sim.pass(SETTLE_MS);
  return until(async () => (await sim.engine?.target('app')) ?? null);
}

const waitingOf = async (at: ProjectRun) => (await statusOf(at)).waiting;

/** Deploys one version, and has the next wait for a look. */
async function withWaiting(faults: Partial<Scenario> = {}) {
  const at = projectRun({}, faults);
  await at.run({ kind: 'up', ref: 'good/1' });
  await at.sim.pass(500);
  const from = at.sim.points;
  const result = await at.run({ kind: 'up', ref: 'good/2', look: true });
  const to = at.sim.points;
  const { release, replaces } = (await waitingOf(at)) ?? assert.fail('no version waits');
  const goLive = { kind: 'up', ref: 'good/2', goLive: { release, replaces } } as ScalingCommand;
  return { at, from, to, result, goLive, release: release as `sha256:${string}` };
}

test('a look leaves the live version alone and its own waiting, wherever the daemon dies', async () => {
  const faultless = await withWaiting();
  assert.ok(faultless.to > faultless.from + 4);
  for (const crashAt of [undefined, ...pointsTried(faultless.from + 1, faultless.to, EVERY_POINT ? 1 : 3)]) {
    const { at, result, release } = await withWaiting(crashAt === undefined ? {} : { crashAt });
    const found = [result.outcome, release, at.running(), at.gaps(), at.violations()];
    assert.deepEqual([...found, crashAt], ['done', faultless.release, OLD, 0, [], crashAt]);
  }
});

test('going live deploys the waiting release, wherever the daemon dies', async () => {
  async function play(faults: Partial<Scenario> = {}) {
    const { at, goLive, release } = await withWaiting(faults);
    const from = at.sim.points;
    const { outcome } = await at.run(goLive);
    const to = at.sim.points;
    const { waiting, admitted } = await statusOf(at);
    const isSameRelease = admitted?.release === release;
    return { from, to, found: [outcome, isSameRelease, waiting, at.running(), at.violations()] };
  }
  const { from, to } = await play();
  for (const crashAt of pointsTried(from + 1, to, EVERY_POINT ? 1 : 13)) {
    assert.deepEqual([...(await play({ crashAt })).found, crashAt], ['admitted', true, undefined, NEW, [], crashAt]);
  }
});

test('the wait outlasts a restart and a failed deployment', async () => {
  const { at, goLive } = await withWaiting();
  await at.run({ kind: 'restart' });
  await at.run({ kind: 'up', ref: 'says-failed/3' });
  await at.sim.pass(SETTLE_MS);
  assert.equal((await at.run(goLive)).outcome, 'admitted');
});

test('going live is refused once another version has gone live, or after a discard', async () => {
  const overtaken = await withWaiting();
  await overtaken.at.run({ kind: 'up', ref: 'good/3' });
  assert.equal(await waitingOf(overtaken.at), undefined);
  assert.match((await overtaken.at.run(overtaken.goLive)).refusal?.reason ?? '', /another version, .* has gone live/);

  const { at, goLive, release } = await withWaiting();
  const discarded = at.sim.engine?.discard({ target: 'app', release, actor: 'ada', tenant: 'local' });
  assert.equal(await waitingOf(at), undefined);
  assert.equal((await discarded)?.ok, true);
  assert.match((await at.run(goLive)).refusal?.reason ?? '', /it was discarded/);
  assert.equal(at.running(), OLD);
});

test('a look with nothing new is about the version that waits', async () => {
  const { at, result } = await withWaiting();
  const again = await at.run({ kind: 'up', ref: 'good/1', look: true });
  assert.deepEqual([again.outcome, again.revision], ['done', result.revision]);
});

test('a push that meets a question waits for its consent, wherever the daemon dies', async () => {
  const questions = [{ consent: 'loss:orders', danger: 'The table orders is emptied.' }];
  const replay: ReplayPort = async ({ deployment }) =>
    unanswered(questions, deployment?.request.accept).length === 0
      ? ok({ note: '', warnings: [] })
      : refused(asking('rehearsal-failed', questions));
  async function play(faults: Partial<Scenario> = {}) {
    const at = projectRun({}, faults, { ports: (ports) => ({ ...ports, replay }) });
    await at.run({ kind: 'up', ref: 'good/1' });
    await at.sim.pass(500);
    const from = at.sim.points;
    const { outcome } = await at.run({ kind: 'up', ref: 'good/2', actor: POLL_ACTOR });
    const to = at.sim.points;
    return { at, from, to, found: [outcome, (await waitingOf(at))?.needs, at.running(), at.violations()] };
  }
  const { at, from, to } = await play();
  for (const crashAt of pointsTried(from + 1, to, EVERY_POINT ? 1 : 3))
    assert.deepEqual([...(await play({ crashAt })).found, crashAt], ['done', ['loss:orders'], OLD, [], crashAt]);

  const { release, replaces } = (await waitingOf(at)) ?? assert.fail('no version waits');
  const goLive = (accept: string[]) =>
    at.run({ kind: 'up', ref: 'good/2', goLive: { release, replaces }, accept } as ScalingCommand);
  assert.deepEqual(questionsOf((await goLive(['loss:other'])).refusal), questions);
  assert.deepEqual([(await goLive(['loss:orders'])).outcome, at.running()], ['admitted', NEW]);
});
