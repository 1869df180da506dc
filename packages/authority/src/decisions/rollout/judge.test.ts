import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RolloutPolicy } from '@idunn/config';
import * as fc from 'fast-check';
import type { SideTally, Tally } from '../../ports/share-port.ts';
import { judge, summaryOf } from './judge.ts';

const PASS = { success: 0.995, successDrop: 0.002, clientErrorsRise: 0.02, p95Ratio: 1.3 };
const RULES: RolloutPolicy = { by: 'client', stages: [], minRequests: 200, settleMs: 1, pass: PASS };
const NONE = { success: null, successDrop: null, clientErrorsRise: null, p95Ratio: null };
const only = (rule: Partial<RolloutPolicy['pass']>): RolloutPolicy => ({ ...RULES, pass: { ...NONE, ...rule } });
const [RUNNING, ENDED] = [
  { over: false, drained: false },
  { over: true, drained: true },
];
const SEEDED = { seed: 21, numRuns: 400 };

const ZERO = { good: 0, clientErrors: 0, serverErrors: 0, failed: 0, clientLeft: 0, handedBack: 0, open: 0 };
function side(more: Partial<SideTally>): SideTally {
  const counts = { ...ZERO, ...more };
  const timed = counts.good + counts.clientErrors + counts.serverErrors + counts.clientLeft;
  const begun = timed + counts.failed + counts.handedBack + counts.open;
  return { begun, clients: 100, firstByte: timed === 0 ? [] : [[10, timed]], ...counts };
}
function tally(candidate: Partial<SideTally>, incumbent: Partial<SideTally> = { good: 1_000 }): Tally {
  const window = { window: 'w', percent: 5, counting: false, run: 'r', voidBecause: null };
  return { ...window, candidate: side(candidate), incumbent: side(incumbent) };
}
/** Good answers with these times, in the router's buckets. */
function timed(times: readonly number[]): Partial<SideTally> {
  const bounds = times.map((ms) => Number((0.1 * 2 ** (Math.ceil(8 * Math.log2(ms / 0.1)) / 8)).toPrecision(3)));
  const buckets = [...Map.groupBy(bounds, (bound) => bound)].map(([bound, all]) => [bound, all.length] as const);
  return { good: times.length, firstByte: buckets.toSorted(([a], [b]) => a - b) };
}

const few = fc.oneof(fc.constant(0), fc.nat(3));
const anySide = fc.record({ good: fc.nat(2_000), clientErrors: few, serverErrors: few, handedBack: fc.nat(500) });
const part = fc.double({ min: 0, max: 1, noNaN: true });
const anyPass = fc.record({ success: part, successDrop: part, clientErrorsRise: part, p95Ratio: fc.constant(1) });

test('I14: a pass needs a window that is over, drained and full, with enough clients on both sides', async () => {
  const whole = fc.tuple(anySide, few, fc.nat(200)).map(([counts, open, clients]) => ({ ...counts, open, clients }));
  const mostly = fc.nat(4).map((drawn) => drawn > 0);
  let passes = 0;
  const property = fc.property(whole, whole, mostly, mostly, mostly, (candidate, incumbent, over, drained, stopped) => {
    const counts = { ...tally(candidate, incumbent), counting: !stopped };
    if (judge(RULES, counts, { over, drained }).verdict !== 'pass') return;
    passes += 1;
    assert.ok(over && drained && stopped);
    for (const one of [candidate, incumbent]) {
      assert.ok(one.open === 0 && one.clients >= 20 && one.good + one.clientErrors + one.serverErrors >= 200);
    }
  });
  await fc.assert(property, { ...SEEDED, numRuns: 2_000 });
  assert.ok(passes > 50, `${passes} passes`);
});

test('one or two bad answers break no rule, however strict', async () => {
  const kind = fc.constantFrom('serverErrors', 'failed', 'clientErrors', 'clientLeft', 'open');
  const property = fc.property(anyPass, fc.nat(300), kind, fc.nat(2), fc.boolean(), (pass, good, bad, count, over) => {
    const slow = { firstByte: [[10, good] as const, [9_000, count] as const] };
    const counts = tally({ good, [bad]: count, ...slow });
    return judge({ ...RULES, minRequests: 1, pass }, counts, { over, drained: over }).verdict !== 'broken';
  });
  await fc.assert(property, SEEDED);
});

test('bad news counts at once, with the missing and the open answers taken as good', () => {
  const rules = only({ success: 0.95 });
  const verdict = (candidate: Partial<SideTally>, window = RUNNING) => judge(rules, tally(candidate), window).verdict;
  assert.deepEqual([verdict({ serverErrors: 10 }), verdict({ serverErrors: 6, failed: 5 })], ['open', 'broken']);
  assert.equal(verdict({ serverErrors: 11, open: 300 }), 'open');
  assert.equal(verdict({ good: 300, open: 20 }, { over: true, drained: false }), 'open');
  assert.equal(verdict({ good: 300, open: 20 }, ENDED), 'broken');
  assert.match(judge(rules, tally({ good: 4, failed: 11 }), RUNNING).because, /^11 of the new version's 15 requests/);
});

test('while a window runs, success is broken only by more than chance; once it has drained, by the figure', () => {
  const verdict = (good: number, window = RUNNING) =>
    judge(only({ success: 0.995 }), tally({ good, serverErrors: 3 }), window).verdict;
  assert.deepEqual([verdict(50), verdict(400), verdict(400, ENDED)], ['broken', 'open', 'broken']);
});

test('a cold start breaks p95_ratio only once the rest of the window cannot make up for it', () => {
  const cold = tally(timed(Array<number>(300).fill(80)), timed(Array<number>(5_000).fill(10)));
  const verdict = (part: number) => judge(only({ p95Ratio: 1.3 }), cold, { ...RUNNING, part }).verdict;
  assert.deepEqual([verdict(0.01), verdict(0.04), verdict(0.08)], ['open', 'open', 'broken']);
});

test('one or two bad answers keep a small window from passing', () => {
  const rules = { ...only({ success: 0.99 }), minRequests: 2 };
  const verdict = (good: number) => judge(rules, tally({ good, serverErrors: 2 }), ENDED).verdict;
  assert.deepEqual([verdict(0), verdict(8), verdict(100)], ['too-few', 'too-few', 'pass']);
});

test('the 4xx of one client among many break no rule, and let no window pass', () => {
  const verdict = (more: Partial<SideTally>) =>
    judge(only({ clientErrorsRise: 0.02 }), tally({ good: 900, clientErrors: 250, ...more }), ENDED).verdict;
  const cases = [{ mostOfOneClient: 245 }, { mostOfOneClient: 20 }, { mostOfOneClient: 250, clients: 1 }];
  assert.deepEqual(cases.map(verdict), ['too-few', 'broken', 'broken']);
});

test('each comparison is broken by a clearly worse candidate, and by no side that is as bad as the other', () => {
  const cases = [
    [{ successDrop: 0.002 }, { good: 900, serverErrors: 100 }],
    [{ clientErrorsRise: 0.02 }, { good: 800, clientErrors: 100, clientLeft: 100 }],
    [{ p95Ratio: 1.3 }, timed([...Array(800).fill(10), ...Array(200).fill(20)])],
  ] as const;
  for (const [rule, worse] of cases) {
    assert.equal(judge(only(rule), tally(worse), RUNNING).verdict, 'broken');
    assert.equal(judge(only(rule), tally(worse, worse), ENDED).verdict, 'pass');
    assert.equal(judge(only(rule), tally({ good: 1_000 }, worse), ENDED).verdict, 'pass');
    assert.equal(judge(only(rule), tally(worse, { good: 3 }), ENDED).verdict, 'too-few');
  }
  const slight = judge(only({ successDrop: 0.002 }), tally({ good: 297, failed: 3 }, { good: 998, failed: 2 }), ENDED);
  assert.deepEqual([slight.verdict, /chance/.test(slight.because)], ['too-few', true]);
});

test('a candidate that answers 404 to all, or whose clients all leave, does not pass on success alone', () => {
  const verdict = (...sides: Parameters<typeof tally>) =>
    judge(only({ success: 0.99 }), tally(...sides), ENDED).verdict;
  assert.deepEqual([verdict({ clientErrors: 500 }), verdict({ good: 9, clientLeft: 500 })], ['too-few', 'too-few']);
  assert.equal(verdict({ good: 100, clientErrors: 400 }, { good: 120, clientErrors: 380 }), 'pass');
});

test('two samples of one service pass, and break no comparison while they grow', () => {
  let state = 21;
  const roll = (): number => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
  const sample = (count: number, rolls: readonly number[]): Partial<SideTally> => {
    const drawn = rolls.slice(0, count);
    const serverErrors = drawn.filter((one) => one < 0.0005).length;
    const clientErrors = drawn.filter((one) => one > 0.4 && one < 0.45).length;
    const good = count - serverErrors - clientErrors;
    return { ...timed(drawn.map((one) => 5 - 10 * Math.log(one))), good, serverErrors, clientErrors };
  };
  const rules = { ...RULES, pass: { ...PASS, success: null } };
  let passes = 0;
  for (let round = 0; round < 30; round++) {
    const [own, other] = [Array.from({ length: 1_500 }, roll), Array.from({ length: 4_500 }, roll)];
    const at = (count: number) => tally(sample(count, own), sample(3 * count, other));
    for (const count of [10, 50, 200, 600]) assert.equal(judge(rules, at(count), RUNNING).verdict, 'open');
    const { verdict } = judge(rules, at(1_500), ENDED);
    assert.notEqual(verdict, 'broken');
    if (verdict === 'pass') passes += 1;
  }
  assert.ok(passes >= 28, `${passes} of 30`);
});

test('neither the rounding of buckets nor less than a millisecond breaks p95_ratio', async () => {
  const ms = fc.double({ min: 0.1, max: 5_000, noNaN: true });
  const ratio = fc.double({ min: 1, max: 3, noNaN: true });
  const times = fc.array(fc.oneof(ms, fc.double({ min: 0.1, max: 2, noNaN: true })), { minLength: 1, maxLength: 5 });
  const property = fc.property(times, ratio, (some, p95Ratio) => {
    const base = some.flatMap((one) => Array<number>(200).fill(one));
    const slower = base.map((one) => Math.max(one * p95Ratio, one + 0.999));
    return judge(only({ p95Ratio }), tally(timed(slower), timed(base)), ENDED).verdict === 'pass';
  });
  await fc.assert(property, { ...SEEDED, numRuns: 150 });
});

test('without evidence there is no verdict, and the answer says why', () => {
  const bad = tally({ failed: 500 });
  assert.deepEqual(judge(RULES, { ...bad, voidBecause: 'it lapsed' }, ENDED), {
    verdict: 'void',
    because: 'it lapsed',
  });
  assert.equal(judge({ ...RULES, pass: null }, bad, ENDED).verdict, 'unjudged');
  assert.equal(judge(RULES, { ...tally({ good: 500 }), streams: true }, ENDED).verdict, 'unjudged');
  assert.match(judge(RULES, tally({ good: 5, handedBack: 500 }), ENDED).because, /5 of the 200 .* handed 500 back/);
  const oneClient = tally({ good: 500, clients: 1 });
  assert.match(judge(RULES, oneClient, ENDED).because, /1 of the 20 clients.*cookie:NAME/);
  assert.equal(judge({ ...RULES, by: 'request' }, oneClient, ENDED).verdict, 'pass');
});

test('a summary leaves 4xx out of the success, and knows nothing of an empty side', () => {
  const firstByte = [[1, 94] as const, [7, 1] as const, [50, 5] as const];
  const summary = summaryOf(side({ good: 72, failed: 8, clientErrors: 20, open: 3, firstByte }));
  assert.deepEqual(summary, { requests: 100, success: 0.9, p95Ms: 7 });
  assert.deepEqual(summaryOf(side({})), { requests: 0, success: null, p95Ms: null });
});
