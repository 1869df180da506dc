import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { MachineSilent } from '@idunn/authority';
import { must, mustSee, SAMPLE_BUILD } from '@idunn/authority/testing';
import { planDigest, type SealedRelease } from '@idunn/config';
import { type Digest, digestJson, ok, refusal, seen } from '@idunn/kernel';
import { asAwaited, isAwaited } from '@idunn/kernel/helper';
import { releaseDigest } from '@idunn/release';
import { PROGRESS_SHARE } from './progress.ts';
import { AgentRefused } from './stubs.ts';
import { activation, bench, game, handle } from './testing/bench.ts';

const { plan } = SAMPLE_BUILD;
const grant = { activation, stateId: 'game', epoch: 1 };
const near = (ms: number, expectedMs: number): void =>
  assert.ok(Math.abs(ms - expectedMs) < 50, `${ms}, ${expectedMs}`);

function sealedOf(target: string, files = 0): SealedRelease {
  const digest = digestJson(target);
  const file = (_: unknown, index: number) => ({ path: `größe 🌳/${index}`, digest, bytes: 1, executable: false });
  const body = {
    ...({ schema: 'idunn.sealed-release/v1', target, revision: 'r1', entry: null, sealedBy: 'raven' } as const),
    build: digest,
    bindingDigest: digest,
    launchDigest: digest,
    executableDigest: digest,
    provenance: digest,
    plan: planDigest(plan),
    artifacts: [{ id: 'app', kind: 'directory' as const, digest, files: Array.from({ length: files }, file) }],
  };
  return { ...body, release: releaseDigest({ ...body, release: digest }) };
}

test('ages and moments arrive on the daemon’s clock', async (t) => {
  let wroteAtMs = 0;
  const relinquish = async () => ({ kind: 'relinquished', lastWriteAtMs: wroteAtMs }) as const;
  const { remote, say, tell, pass, clock, agentClock, events } = await bench(t, { channel: { relinquish } });
  const atMs = clock.monotonicMs();
  wroteAtMs = agentClock.monotonicMs();
  say(1);
  tell({ kind: 'first-write', target: 'game', activation, epoch: 1, atMs: wroteAtMs });
  await pass(3_000);
  near(mustSee(remote.channel.presence(activation)).ageMs, 3_000);
  near(events.find((event) => event.kind === 'first-write')?.atMs ?? 0, atMs);
  const answer = await remote.channel.relinquish(activation, { requestId: 'r', epoch: 1, termMs: 1 }, 1);
  near(answer.kind === 'relinquished' ? (answer.lastWriteAtMs ?? 0) : 0, atMs);
});

test('an agent learns which calls a stopped service waits for', async (t) => {
  const logTail = async () => [String(isAwaited())];
  const { remote } = await bench(t, { workload: { logTail } });
  const ask = () => remote.workload.logTail('game', activation, 1);
  // The call leaves the daemon's scope before the agent serves it, as it does between two machines.
  const { answer } = await asAwaited(async () => ({ answer: ask() }));
  assert.deepEqual([await answer, await ask()], [['true'], ['false']]);
});

test('I10: only the time that the agent has reported counts as listened', async (t) => {
  const { remote, pair, say, pass, clock } = await bench(t);
  const listened = () => remote.channel.listened?.(activation) ?? assert.fail();
  remote.workload.watch(handle);
  say(1);
  await pass(3_000);
  const { sinceMs, untilMs } = listened();
  near(untilMs - sinceMs, 2_000);
  pair.network.cut();
  await pass(5_000);
  assert.deepEqual([remote.link.standing().kind, listened()], ['attached', { sinceMs, untilMs }]);
  await pass(7_000);
  assert.equal(remote.channel.presence(activation).kind, 'unknown');
  assert.equal(listened().untilMs, listened().sinceMs);
  await assert.rejects(remote.link.roundTrip(), MachineSilent);
  const healedAtMs = clock.monotonicMs();
  pair.network.heal();
  await pass(7_000);
  assert.ok(listened().sinceMs >= healedAtMs && listened().untilMs > listened().sinceMs);
  near(mustSee(remote.channel.presence(activation)).ageMs, 22_000);
});

test('a restarted agent opens the channel again before a grant reaches it', async (t) => {
  const said: string[] = [];
  const open = () => setImmediate(ok('open' as const)).finally(() => said.push('open'));
  const delivered = () => Promise.resolve(ok('delivered' as const)).finally(() => said.push('grant'));
  const { remote, pass, restartAgent, events } = await bench(t, { channel: { open, grant: delivered } });
  must(await remote.channel.open(handle));
  await pass(1);
  await restartAgent();
  must(await remote.channel.grant(activation, grant));
  assert.deepEqual([said, events], [['open', 'open', 'grant'], []]);
});

test('a death while the agent was away is told, and closes the channel', async (t) => {
  const { remote, pair, program, restartAgent, pass, events } = await bench(t);
  must(await remote.channel.open(handle));
  pair.responder.close();
  await pass(3_000);
  remote.workload.watch(handle);
  program.lives = false;
  await restartAgent();
  await pass(0);
  assert.deepEqual(events.map(({ kind }) => kind).sort(), ['closed', 'died']);
});

test('what an agent says of a target elsewhere is dropped or refused', async (t) => {
  const launches = ['game', 'bank'].map((target) => ({ target, activation }));
  const { remote, died, tell, pass, events } = await bench(t, {
    workload: { find: async () => seen({ ...handle, target: 'bank' }), launched: async () => seen(launches) },
    release: { seal: async () => ok({ ...sealedOf('bank'), stepsMs: 1 }) },
  });
  remote.workload.watch(handle);
  died('bank');
  tell({ kind: 'closed', target: 'bank', activation });
  died('game');
  await pass(0);
  assert.deepEqual(events, [{ kind: 'died', target: 'game', activation }]);
  assert.equal((await remote.workload.find('game', activation)).kind, 'unknown');
  assert.deepEqual(await remote.workload.launched?.(), seen(launches.slice(0, 1)));
  const sealed = await remote.release.seal(plan, t.signal, () => {});
  assert.equal(sealed.ok || sealed.refusal.code, 'agent-answer-invalid');
});

test('a collection deletes only what the daemon has agreed to', async (t) => {
  const [agreed, barred, foreign] = [sealedOf('game', 1), sealedOf('game', 2), sealedOf('bank')];
  const held = new Map([agreed, barred, foreign].map((one) => [one.release, one]));
  const { remote } = await bench(t, {
    release: {
      async collect(_, before) {
        for (const [release, sealed] of held) if (await before?.(release, sealed)) held.delete(release);
      },
    },
  });
  const asked: Digest[] = [];
  await remote.release.collect([], async (release) => {
    assert.ok(held.has(release));
    asked.push(release);
    return release !== barred.release;
  });
  assert.deepEqual(asked, [agreed.release, barred.release]);
  assert.deepEqual([...held.values()], [barred, foreign]);
});

test('a release whose record is larger than a frame arrives whole', async (t) => {
  const sealed = sealedOf('game', 8_000);
  assert.ok(JSON.stringify(sealed).length > 2 ** 20);
  const { remote } = await bench(t, { release: { installed: async () => ok(sealed) } });
  assert.equal(must(await remote.release.installed(sealed.release)).artifacts[0]?.files.length, 8_000);
});

test('all the time that a build has waited arrives, even if lines are left out', async (t) => {
  const { remote } = await bench(t, {
    release: {
      async seal(_plan, _signal, progress) {
        for (let line = 1; line <= 2_000; line += 1) progress({ step: 'busy', text: 'waits', waitedMs: 5 });
        return ok({ ...sealedOf(plan.target), stepsMs: 1 });
      },
    },
  });
  let totalMs = 0;
  must(await remote.release.seal(plan, t.signal, ({ waitedMs = 0 }) => void (totalMs += waitedMs)));
  assert.equal(totalMs, 10_000);
});

test('a talkative build costs the link a bounded share, and its first and last lines arrive', async (t) => {
  const { remote, pair } = await bench(t, {
    release: {
      async seal(_plan, _signal, progress) {
        for (let line = 1; line <= 2_000; line += 1) progress({ step: 'build', text: `line ${line}` });
        return ok({ ...sealedOf(plan.target), stepsMs: 1 });
      },
    },
  });
  const sent = t.mock.method(pair.network.newest?.agent ?? assert.fail(), 'send');
  const lines: string[] = [];
  must(await remote.release.seal(plan, t.signal, ({ text }) => void lines.push(text)));
  assert.ok(sent.mock.calls.map(({ arguments: [frame] }) => frame).join('').length < 2 * PROGRESS_SHARE.bytes);
  const leftOut = `(the agent left out ${2_001 - lines.length} lines)`;
  assert.deepEqual([lines[0], lines[1], lines.at(-1)], ['line 1', leftOut, 'line 2000']);
});

test('a line that was cut in the middle of a character arrives', async (t) => {
  const { remote } = await bench(t, { workload: { logTail: async () => ['a 🌳'.slice(0, 3)] } });
  assert.deepEqual(await remote.workload.logTail('game', activation, 1), ['a \ufffd']);
});

test('a field that the agent does not know is refused by name, however deep it lies', async (t) => {
  const { remote } = await bench(t, { release: { accepts: async () => ok('accepted') } });
  must(await remote.release.accepts(plan));
  const limits = { ...plan.launch.limits, gpus: 1 };
  const answer = await remote.release.accepts({ ...plan, launch: { ...plan.launch, limits } });
  assert.ok(!answer.ok && answer.refusal.code === 'agent-too-old');
  assert.match(answer.refusal.reason, /launch\.limits\.gpus/);
  assert.equal((await remote.workload.find('game', '../other')).kind, 'unknown');
});

test('the authorizer’s refusal arrives in the words of each method, and nothing is carried out', async (t) => {
  const why = refusal('target-unknown', 'Not granted.');
  const never = () => assert.fail('it was carried out');
  const { remote } = await bench(
    t,
    { workload: { stop: never, retire: never }, channel: { open: never, lastReading: never } },
    { authorize: (call) => (call.target === 'game' || call.activation === activation ? why : null) },
  );
  assert.deepEqual(await remote.channel.open(handle), { ok: false, refusal: why });
  assert.equal((await remote.workload.stop(handle, 0)).kind, 'unknown');
  await assert.rejects(remote.workload.retire('game', activation), AgentRefused);
  await assert.rejects(async () => remote.channel.lastReading?.(activation), AgentRefused);
});

test('optional methods and capabilities are those of the greeting', async (t) => {
  const { remote, pair } = await bench(t, { workload: { disagreement: async () => seen(game.target) } });
  assert.deepEqual([remote.jobs, remote.workload.startCompanion], [undefined, undefined]);
  assert.deepEqual(await remote.workload.disagreement?.(handle), seen('game'));
  pair.close();
  assert.equal(remote.workload.capabilities?.canGate, true);
});
