import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { RoundLoop } from './round-loop.ts';
import { FakeTime } from './testing/fake-time.ts';

/** A loop whose rounds last until the test ends them. */
function heldLoop() {
  const time = new FakeTime();
  const rounds: PromiseWithResolvers<number | null>[] = [];
  const loop = new RoundLoop(time, () => {
    const round = Promise.withResolvers<number | null>();
    rounds.push(round);
    return round.promise;
  });
  async function endRound(delayMs: number | null): Promise<void> {
    rounds.at(-1)?.resolve(delayMs);
    await turn();
  }
  function assertNextRoundIn(delayMs: number): void {
    const before = rounds.length;
    time.pass(delayMs - 1);
    assert.equal(rounds.length, before);
    time.pass(1);
    assert.equal(rounds.length, before + 1);
  }
  return { time, rounds, loop, endRound, assertNextRoundIn };
}

const hasEnded = (work: Promise<void>): Promise<boolean> => Promise.race([work.then(() => true), turn(false)]);

test('the delay counts from the end of a round, and null sets no timer', async () => {
  const { time, loop, endRound, assertNextRoundIn } = heldLoop();
  void loop.run();
  time.pass(500);
  await endRound(100);
  assertNextRoundIn(100);
  await endRound(null);
  assert.equal(time.pending, 0);
});

test('wakes during a round share one more round, and wait for its end', async () => {
  const { time, rounds, loop, endRound } = heldLoop();
  const [first, second, third] = [loop.run(), loop.run(), loop.run()];
  assert.equal(rounds.length, 1);
  await endRound(100);
  assert.deepEqual([await hasEnded(first), await hasEnded(second), time.pending], [true, false, 0]);
  await endRound(100);
  assert.deepEqual([await hasEnded(third), rounds.length, time.pending], [true, 2, 1]);
});

test('a join shares the round under way', async () => {
  const { rounds, loop, endRound } = heldLoop();
  void loop.join();
  const joined = loop.join();
  assert.equal(await hasEnded(joined), false);
  await endRound(100);
  assert.deepEqual([await hasEnded(joined), rounds.length], [true, 1]);
});

test('runIn replaces the timer between rounds, and can only shorten the delay during one', async () => {
  const { loop, endRound, assertNextRoundIn } = heldLoop();
  loop.runIn(10);
  loop.runIn(50);
  assertNextRoundIn(50);
  loop.runIn(20);
  loop.runIn(30);
  await endRound(100);
  assertNextRoundIn(20);
  loop.runIn(500);
  await endRound(100);
  assertNextRoundIn(100);
});

test('a round that wakes its own loop is not entered twice', async () => {
  const events: string[] = [];
  const loop: RoundLoop = new RoundLoop(new FakeTime(), () => {
    if (events.push('begin') === 1) void loop.run();
    events.push('end');
    return null;
  });
  void loop.run();
  await turn();
  assert.deepEqual(events, ['begin', 'end', 'begin', 'end']);
});

test('a fault reaches only the caller that began the round, and loses no wake', async () => {
  const { rounds, loop, endRound, assertNextRoundIn } = heldLoop();
  const [failing, woken] = [loop.run(), loop.run()];
  rounds[0]?.reject(new Error('disk full'));
  await assert.rejects(failing, /disk full/);
  await endRound(100);
  await woken;
  assertNextRoundIn(100);
});

test('synchronous rounds throw at once, and keep their period after the next wake', () => {
  const time = new FakeTime();
  let count = 0;
  const loop = new RoundLoop(time, () => {
    if (++count === 1) throw new Error('disk full');
    return 100;
  });
  assert.throws(() => void loop.run(), /disk full/);
  void loop.run();
  time.pass(300);
  assert.equal(count, 5);
});

test('a stop signals the round under way, waits for it, and drops the queued one', async () => {
  const { time, rounds, loop, endRound } = heldLoop();
  void loop.run();
  const [queued, stopping] = [loop.run(), loop.stop()];
  assert.deepEqual([loop.stopped.aborted, await hasEnded(stopping)], [true, false]);
  await endRound(100);
  await Promise.all([queued, stopping]);
  assert.deepEqual([rounds.length, time.pending], [1, 0]);
});

test('a stop succeeds although the last round fails', async () => {
  const { rounds, loop } = heldLoop();
  const [failing, stopping] = [loop.run(), loop.stop()];
  rounds[0]?.reject(new Error('aborted'));
  await Promise.all([assert.rejects(failing, /aborted/), stopping]);
});

test('a stopped loop has no timer, and nothing wakes it', async () => {
  const { time, rounds, loop } = heldLoop();
  loop.runIn(100);
  await loop.stop();
  assert.equal(time.pending, 0);
  await Promise.all([loop.run(), loop.join()]);
  loop.runIn(0);
  assert.deepEqual([rounds.length, time.pending], [0, 0]);
});
