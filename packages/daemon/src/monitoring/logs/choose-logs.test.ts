import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseLogs, type LogChoice } from './choose-logs.ts';

const KEPT = ['a main', 'a nightly', 'b main', 'b worker', 'c main', 'c worker'].map((text) => {
  const [activation = '', process = ''] = text.split(' ');
  return { activation, process };
});

function chosen(choice: LogChoice): string {
  const outcome = chooseLogs('shop', KEPT, choice);
  if (!outcome.ok) return outcome.refusal.reason;
  return outcome.value.logs.map(({ activation, process }) => `${activation} ${process}`).join(', ');
}

test('the newest launch is shown, the one before it on request, and all since a time', () => {
  assert.equal(chosen({}), 'c main, c worker');
  assert.equal(chosen({ previous: true, since: 1 }), 'b main, b worker');
  assert.equal(chosen({ since: 1, process: 'main' }), 'a main, b main, c main');
});

test('a failed rehearsal is shown on request, and unasked only where nothing was started', () => {
  const failure = { activation: 'failed-rehearsal-1', process: 'rehearsal' };
  const newest = (kept: typeof KEPT, choice: LogChoice): string | false => {
    const outcome = chooseLogs('shop', kept, choice);
    return outcome.ok && outcome.value.activation;
  };
  assert.equal(newest([...KEPT, failure], {}), 'c');
  assert.equal(newest([...KEPT, failure], { process: 'rehearsal' }), failure.activation);
  assert.equal(newest([failure], {}), failure.activation);
});

test('a job is found in the last launch in which it ran', () => {
  assert.equal(chosen({ process: 'nightly' }), 'a nightly');
  assert.match(chosen({ process: 'nightly', previous: true }), /only one launch/);
  assert.match(chosen({ process: 'web' }), /no log of web, only of main, nightly, worker/);
});

test('later launches are followed unless one launch was asked for', () => {
  const follows = (choice: LogChoice): boolean | undefined => {
    const outcome = chooseLogs('shop', KEPT, { ...choice, follow: true });
    return outcome.ok ? outcome.value.follows?.({ activation: 'd', process: 'main' }) : undefined;
  };
  assert.deepEqual([{}, { previous: true }, { process: 'worker' }].map(follows), [true, false, false]);
});

test('a project shows the newest container of each service, however old it is', () => {
  const kept = ['1-aa db', '1-bb web', '1-cc web', '2-dd web'].map((text) => {
    const [id, process = ''] = text.split(' ');
    return { activation: `container-${id}`, process };
  });
  const ids = (choice: LogChoice): string | false => {
    const outcome = chooseLogs('shop', kept, choice);
    return outcome.ok && outcome.value.logs.map(({ activation }) => activation.slice(-2)).join(' ');
  };
  assert.equal(ids({}), 'aa cc dd');
  assert.equal(ids({ process: 'web', previous: true }), 'bb');
  assert.equal(ids({ process: 'web', since: 1 }), 'bb cc dd');
});

test('a first build is shown and followed into its launch, and its failure does not repeat its lines', () => {
  const output = { activation: 'build-1', process: 'build' };
  const failure = { activation: 'failed-build-1', process: 'build' };
  const first = chooseLogs('shop', [output], { follow: true });
  assert.ok(first.ok);
  assert.deepEqual(first.value.logs, [output]);
  assert.deepEqual(
    [failure, ...KEPT].filter((log) => first.value.follows?.(log)),
    KEPT,
  );
  const failed = chooseLogs('shop', [output, failure], { since: 1 });
  assert.deepEqual(failed.ok && failed.value.logs, [failure]);
  assert.partialDeepStrictEqual(chooseLogs('shop', [...KEPT, output], {}), { value: { activation: 'c' } });
});
