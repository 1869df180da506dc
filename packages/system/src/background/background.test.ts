import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { getPriority } from 'node:os';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { asAwaited, backgroundWork, type KillNote, noteKill } from '@idunn/kernel/helper';
import { FakeTime } from '@idunn/kernel/testing';
import { createBackground } from './background.ts';
import { canRaisePriority, PERMANENT_NICE } from './priority.ts';

const MIB = 1_048_576;
const reasonOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'done' : outcome.refusal.reason);
const untilStopped = (signal: AbortSignal) =>
  once(signal, 'abort').then(() => refused(refusal('work-aborted', 'Withdrawn.')));

function machineWith(free: { memory: number; disk: number }, isSlowToStop = false) {
  const [timers, counts] = [new FakeTime(), { freed: 0, kills: 0 }];
  const inBackground = createBackground({
    timers,
    clock: timers.clock,
    gaugesOf: () =>
      (['memory', 'disk'] as const).map((resource) => ({
        resource,
        isSlowToStop,
        directory: '/var',
        free: () => free[resource] * MIB,
      })),
    freeCaches: async () => void (counts.freed += 1),
    countKills: () => counts.kills,
  });
  return { free, timers, counts, inBackground };
}

test('work that a stopped service waits for does not yield, but what it leaves running does', async (t) => {
  const { free, timers, inBackground } = machineWith({ memory: 600, disk: 9_000 });
  const hasEnded = Promise.withResolvers<void>();
  let leftover: Promise<Outcome<unknown>> | undefined;
  const awaited = await asAwaited(() =>
    inBackground('rehearsal', t.signal, async (signal) => {
      leftover = hasEnded.promise.then(() => inBackground('backup', t.signal, untilStopped));
      free.memory = 95;
      timers.pass(250);
      return ok([signal.aborted, backgroundWork.getStore()]);
    }),
  );
  assert.deepEqual(awaited, ok([false, undefined]));
  hasEnded.resolve();
  await turn();
  free.memory = 10;
  timers.pass(250);
  assert.match(reasonOf(await (leftover ?? assert.fail())), /^The backup was stopped/);
});

test('work is cancelled before memory runs out, and the way out is named', async (t) => {
  const { free, timers, counts, inBackground } = machineWith({ memory: 600, disk: 9_000 });
  const running = inBackground('build', t.signal, untilStopped);
  free.memory = 95;
  timers.pass(250);
  const outcome = await running;
  assert.match(reasonOf(outcome), /^The build was stopped.*out of memory \(95 MiB left, of 600 MiB/);
  assert.ok(!outcome.ok && outcome.refusal.remedy.startsWith('Add memory or swap'));
  assert.equal(counts.freed, 0);
});

test('caches go first, and what the cancelled work left goes too', async (t) => {
  const { free, timers, counts, inBackground } = machineWith({ memory: 9_000, disk: 400 });
  const running = inBackground('backup', t.signal, untilStopped);
  free.disk = 210;
  timers.pass(250);
  assert.equal(counts.freed, 1);
  free.disk = 63;
  timers.pass(50);
  assert.match(reasonOf(await running), /^The backup was stopped.*space on the disk of \/var \(63 MiB left/);
  assert.equal(counts.freed, 2);
});

test('work that fits its disk is not cancelled', async (t) => {
  for (const kind of ['build', 'rehearsal', 'backup', 'verification'] as const) {
    const { free, timers, inBackground } = machineWith({ memory: 9_000, disk: 400 });
    const wasStopped = await inBackground(kind, t.signal, async (signal) => {
      free.disk = 64;
      timers.pass(1_000);
      return ok(signal.aborted);
    });
    assert.deepEqual(wasStopped, ok(false));
  }
});

test('a container engine is cancelled earlier only while it writes fast', async (t) => {
  const leftAt = async (stepMiB: number) => {
    const { free, timers, inBackground } = machineWith({ memory: 9_000, disk: 1_000 }, true);
    return inBackground('build', t.signal, async (signal) => {
      for (; !signal.aborted; await turn()) {
        free.disk -= stepMiB;
        timers.pass(250);
      }
      return ok(free.disk);
    });
  };
  assert.deepEqual([await leftAt(1), await leftAt(100)], [ok(65), ok(200)]);
});

test('the way out of a full disk depends on what the caches gave back', async (t) => {
  const remedyWith = async (freeAfter: number): Promise<string> => {
    const { free, timers, inBackground } = machineWith({ memory: 9_000, disk: 400 });
    const running = inBackground('build', t.signal, untilStopped);
    free.disk = 60;
    timers.pass(250);
    free.disk = freeAfter;
    const outcome = await running;
    assert.match(reasonOf(outcome), /60 MiB left, of 400 MiB at its start; Idunn keeps 64 MiB free/);
    return outcome.ok ? '' : outcome.refusal.remedy;
  };
  assert.match(await remedyWith(400), /^It needs more than the 400 MiB that were free/);
  assert.match(await remedyWith(900), /900 MiB are free now. Try again/);
});

test('a machine that is low already still does something small', async (t) => {
  const { free, timers, inBackground } = machineWith({ memory: 60, disk: 30 });
  const outcome = await inBackground('build', t.signal, async (signal) => {
    Object.assign(free, { memory: 20, disk: 20 });
    timers.pass(1_000);
    return signal.aborted ? refused(refusal('work-aborted', 'Withdrawn.')) : ok(null);
  });
  assert.equal(reasonOf(outcome), 'done');
});

test('a kill by the kernel is named only for a program that was killed', async (t) => {
  const { counts, inBackground } = machineWith({ memory: 600, disk: 9_000 });
  const fail = (how: string, kills: number) =>
    inBackground('build', t.signal, async () => {
      counts.kills += kills;
      return refused(refusal('step-failed', `It ended with ${how}.`));
    }).then(reasonOf);
  assert.match(await fail('signal SIGKILL', 1), /Memory ran out/);
  assert.doesNotMatch(await fail('signal SIGKILL', 0), /Memory/);
  assert.doesNotMatch(await fail('exit status 1', 1), /Memory/);
});

test('Idunn’s own kill after a timeout is not blamed on memory', async (t) => {
  const { counts, inBackground } = machineWith({ memory: 600, disk: 9_000 });
  const fail = (why: Refusal) =>
    inBackground('build', t.signal, async () => {
      counts.kills += 1;
      return refused(why);
    }).then(reasonOf);
  const timedOut = (lastLines: string[]): Refusal =>
    refusal('step-timed-out', 'It did not end.', { detail: { signal: 'SIGKILL', lastLines } });
  assert.doesNotMatch(await fail(refusal('rehearsal-failed', 'The migration was killed after 500 ms.')), /Memory/);
  assert.doesNotMatch(await fail(timedOut([])), /Memory/);
  for (const line of ['Killed', 'compile: signal: killed'])
    assert.match(await fail(timedOut([line])), /Memory ran out/);
});

test('a driver’s note decides whether memory is blamed, also from nested work', async (t) => {
  const { counts, inBackground } = machineWith({ memory: 600, disk: 9_000 });
  const fail = (reason: string, notes: readonly KillNote[], kills = 1) =>
    inBackground('verification', t.signal, async (signal) => {
      await inBackground('rehearsal', signal, async () => {
        counts.kills += kills;
        for (const note of notes) noteKill(note);
        return ok(null);
      });
      return refused(refusal('rehearsal-failed', reason));
    }).then(reasonOf);
  assert.match(await fail('It is gone.', ['suspected']), /Memory ran out/);
  assert.equal(await fail('It is gone.', ['suspected'], 0), 'It is gone.');
  assert.equal(await fail('It was killed.', ['explained', 'suspected']), 'It was killed.');
});

test('a child is lowered with the children that it already has', { skip: process.platform !== 'linux' }, async (t) => {
  const { timers, inBackground } = machineWith({ memory: 600, disk: 9_000 });
  const child = spawn('sh', ['-c', 'exec 3<&0; cat <&3 & echo $!; wait'], { stdio: ['pipe', 'pipe', 'ignore'] });
  t.after(() => child.stdin.end());
  const grandchild = Number(await once(child.stdout, 'data'));
  await inBackground('build', t.signal, async () => {
    backgroundWork.getStore()?.addChild(child);
    timers.pass(250);
    return ok(await turn());
  });
  assert.equal(backgroundWork.getStore(), undefined);
  assert.equal(readFileSync(`/proc/${grandchild}/oom_score_adj`, 'utf8'), '1000\n');
  assert.ok(getPriority(grandchild) >= (canRaisePriority() ? 10 : PERMANENT_NICE));
});
