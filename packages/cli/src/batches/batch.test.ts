import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchAnswer, BatchTarget } from '@idunn/client';
import { batchAnswer, outcomeLine } from '@idunn/schemas';
import { widthOf } from '../render/table.ts';
import { run } from '../run.ts';
import { type CannedAnswers, RECEIPT, refuseWith, stage, stream } from '../testing/stage.ts';
import { batchReporter } from './batch-reporter.ts';

const AT = '2026-11-30T00:00:00.000Z';
const ID = 'batch:0123456789abcdef';
const FLEET = {
  schema: 'idunn.fleet-view/v1',
  fleet: 'test',
  targets: ['db', 'web'],
  profiles: { all: ['db', 'web'] },
};
const why = (code: string) => ({ code, reason: `because of ${code}`, remedy: 'Mend it.' });

const one = (target: string, more: Partial<BatchTarget> = {}): BatchTarget => ({
  target,
  kind: 'up',
  ref: null,
  after: [],
  neededBy: [],
  state: 'waiting',
  transaction: null,
  outcome: null,
  refusal: null,
  ...more,
});
const batch = (state: BatchAnswer['state'], ...targets: BatchTarget[]): BatchAnswer =>
  batchAnswer.parse({
    schema: 'idunn.batch-view/v1',
    id: ID,
    version: 1,
    operationId: 'op-1',
    title: 'up profile:all',
    actor: 'ada',
    state,
    parallel: 4,
    acceptedAt: AT,
    durationMs: state === 'ended' ? 1_500 : null,
    targets,
    reused: [],
  });

const ABORTED = {
  event: 'outcome',
  at: AT,
  target: 'db',
  transaction: 'tx-1',
  outcome: 'aborted',
  incarnation: null,
  revision: null,
  durationMs: 9,
  ownMs: 1,
  writeGapMs: null,
  requests: { held: 0, failed: 0, longestHoldMs: 0 },
  refusal: why('step-failed'),
};
const FAILING: CannedAnswers = {
  'GET /v1/fleet': FLEET,
  'POST /v1/batches': batch('running', one('db'), one('web', { after: ['db'] })),
  [`GET /v1/batches/${encodeURIComponent(ID)}?after=1`]: batch(
    'ended',
    one('db', { state: 'ended', transaction: 'tx-1', outcome: 'aborted', refusal: why('step-failed') }),
    one('web', { state: 'ended', after: ['db'], outcome: 'skipped', refusal: why('batch-skipped') }),
  ),
  'GET /v1/events?transaction=tx-1': stream({ data: ABORTED }),
};
const outcomesIn = (out: readonly string[]): readonly string[] =>
  out.map((line) => outcomeLine.parse(JSON.parse(line))).map(({ target, outcome }) => `${target} ${outcome}`);

test('a profile is one request, with an outcome for each target and the worst exit code', async (t) => {
  const { environment, asked, out, err } = await stage(t, FAILING);
  assert.equal(await run(environment(['up', 'profile:all', 'db', '--ref', 'main', '--parallel', '2', '--json'])), 5);
  const targets = FLEET.targets.map((target) => ({ target, ref: 'main' }));
  assert.deepEqual(asked.find(({ what }) => what === 'POST /v1/batches')?.body, {
    operationId: 'op-1',
    kind: 'up',
    title: 'up profile:all db',
    targets,
    parallel: 2,
  });
  assert.deepEqual(outcomesIn(out), ['db aborted', 'web skipped']);
  assert.equal(await run(environment(['up', 'profile:al'])), 3);
  assert.match(err.join(''), /Did you mean profile:all\?/);
});

test('plain lines name their target, and one sentence closes them', async (t) => {
  const { environment, out } = await stage(t, FAILING);
  await run(environment(['up', 'profile:all']));
  assert.match(out.join(''), /^db {2}\| ✖ aborted: .*^web \| skipped: .*: 1 aborted \(db\), 1 skipped \(web\)\.\n$/ms);
});

test('--detach --json names the transaction of each target that waits for nobody', async (t) => {
  const begun = batch('running', one('db', { state: 'running', transaction: 'tx-1' }), one('web', { after: ['db'] }));
  const next = `GET /v1/batches/${encodeURIComponent(ID)}?after=1`;
  const { environment, asked, out } = await stage(t, { ...FAILING, [next]: begun });
  assert.equal(await run(environment(['up', 'profile:all', '--detach', '--json'])), 4);
  assert.deepEqual(outcomesIn(out), ['db waiting', 'web waiting']);
  const lines = out.map((line) => outcomeLine.parse(JSON.parse(line)));
  assert.deepEqual(
    lines.map((line) => `${line.transaction} ${line.batch}`),
    [`tx-1 ${ID}`, `null ${ID}`],
  );
  assert.match(JSON.stringify(asked.find(({ what }) => what === 'POST /v1/batches')?.body), /"parallel":64/);
});

test('a key for one target is told which providers it lacks', async (t) => {
  const { environment, err } = await stage(t, {
    'POST /v1/commands': refuseWith(why('providers-needed')),
    'POST /v1/batches': refuseWith(why('access-denied')),
  });
  assert.equal(await run(environment(['up', 'web'])), 3);
  assert.match(err.join(''), /because of providers-needed/);
});

test('a daemon without batches gets one command after the other, and no schedule', async (t) => {
  const { environment, asked, err } = await stage(t, {
    ...FAILING,
    'POST /v1/batches': refuseWith({ ...why('request-invalid'), reason: 'there is no POST /v1/batches' }),
    'POST /v1/commands': RECEIPT,
  });
  assert.equal(await run(environment(['up', 'profile:all', '--at', '02:00'])), 3);
  assert.match(err.join(''), /Run idunn upgrade/);
  assert.equal(await run(environment(['up', 'profile:all', '--json'])), 5);
  assert.deepEqual(
    asked.filter(({ what }) => what === 'POST /v1/commands').map(({ body }) => body),
    FLEET.targets.map((target) => ({ kind: 'up', operationId: `op-1:${target}`, target, ref: null })),
  );
});

test('a TZ that Node cannot read is not taken for UTC', async (t) => {
  const { environment, asked } = await stage(t, { 'GET /v1/fleet': FLEET });
  await run(environment(['up', 'db', '--at', '02:00'], { variable: (name) => ({ TZ: 'CET-1CEST' })[name] }));
  assert.match(JSON.stringify(asked.find(({ what }) => what === 'POST /v1/batches')?.body), /"timeZone":"CET-1CEST"/);
});

test('a follower that has lost the events takes the outcome from the batch', async (t) => {
  const { environment, out } = await stage(t, {
    ...FAILING,
    'POST /v1/batches': batch('running', one('db', { state: 'running', transaction: 'tx-1' }), one('web')),
    'GET /v1/events?transaction=tx-1': refuseWith(why('transaction-unknown')),
  });
  assert.equal(await run(environment(['up', 'profile:all', '--json'])), 5);
  assert.deepEqual(outcomesIn(out), ['db aborted', 'web skipped']);
});

test('a daemon that was away is asked without waiting for a change', async (t) => {
  const path = `GET /v1/batches/${encodeURIComponent(ID)}`;
  const { environment } = await stage(t, {
    ...FAILING,
    [`${path}?after=1`]: refuseWith(why('daemon-unreachable')),
    [path]: FAILING[`${path}?after=1`],
  });
  const after = (delayMs: number, fire: () => void) => {
    const timer = setTimeout(fire, delayMs / 20);
    return () => clearTimeout(timer);
  };
  assert.equal(await run(environment(['up', 'profile:all', '--json'], { after })), 5);
});

test('inspect shows a batch', async (t) => {
  const { environment, out } = await stage(t, {
    [`GET /v1/batches/${encodeURIComponent(ID)}`]: batch('running', one('db')),
  });
  assert.equal(await run(environment(['inspect', ID])), 0);
  assert.match(out.join(''), /up profile:all/);
});

test('options that do not go together are usage errors', async (t) => {
  const { environment, asked } = await stage(t, {});
  const wrong = [
    ['up', 'db', '--time-zone', 'UTC'],
    ['up', 'db', '--at', '02:00', '--artifact', 'app=./app'],
    ['up', 'db', 'web', '--artifact', 'app=./app'],
    ['up', 'db', 'web', '--parallel', '0'],
    ['plan', 'profile:all', '--rollback'],
  ];
  for (const words of wrong) assert.equal(await run(environment(words)), 2, words.join(' '));
  assert.equal(asked.length, 0);
});

test('the live view fits its window, and keeps what runs in it', async (t) => {
  const { environment } = await stage(t, {});
  const written: string[] = [];
  let frame = (): void => undefined;
  const out = { write: (text: string) => void written.push(text), terminal: true, columns: 40, rows: 8 };
  const live = environment([], {
    out,
    every: (_, fire) => {
      frame = fire;
      return () => undefined;
    },
  });
  const waiting = Array.from({ length: 30 }, (_, at) => one(`a-target-with-a-long-name-${at}`));
  const busy = one('busy', { state: 'running', transaction: 'tx-1' });
  const reporter = batchReporter('live', live, batch('running', ...waiting, busy));
  frame();
  const lines = written.at(-1)?.trimEnd().split('\n') ?? [];
  assert.equal(lines.length, 6);
  assert.ok(lines.every((line) => widthOf(line) < 40));
  assert.match(lines.slice(-2).join('\n'), /busy.*\n.*and 26 waiting/);
  out.columns = 20;
  frame();
  assert.equal(written.at(-2), '\r\u001b[11A \u001b[J\r', 'five of the six lines have been wrapped');

  const where = { at: AT, target: 'busy', transaction: 'tx-1' };
  const wait = { what: 'the freeze', since: AT, until: null, remedy: 'Clear it.' };
  reporter.told('busy', { kind: 'event', event: { ...where, event: 'progress', step: 'install', text: 'done' } });
  reporter.told('busy', { kind: 'event', event: { ...where, event: 'wait', wait } });
  out.columns = 120;
  frame();
  assert.match(written.at(-1) ?? '', /busy.*waiting on the freeze/);
});
