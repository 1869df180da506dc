import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { CommandRequest, EventAnswer } from '@idunn/client';
import { widthOf } from '../render/table.ts';
import { stage } from '../testing/stage.ts';
import { reporterFor } from './reporter.ts';

const START_MS = Date.parse('2026-11-30T00:00:00.000Z');
const ESCAPE = '\u001b';
const ERASE = new RegExp(`^\r${ESCAPE}\\[(\\d+)A`);
const SELF = 'it ends by itself';
const FAILED = { code: 'step-failed', reason: 'The step test ended with 1.', remedy: 'Correct it.' };

/** A transaction that the test tells step by step, and the screen that a terminal would show. */
async function terminal(t: TestContext, request: CommandRequest['kind'] = 'up', columns = 100, isTerminal = true) {
  let rows: string[] = [];
  let [nowMs, frame] = [START_MS, (): void => undefined];
  const write = (text: string): void => {
    const erased = ERASE.exec(text);
    const wrapped = text.match(new RegExp(`.{1,${columns}}`, 'gu')) ?? [];
    rows = erased === null ? [...rows, ...wrapped] : rows.slice(0, -Number(erased[1]));
  };
  const environment = (await stage(t, {})).environment([], {
    out: { write, terminal: isTerminal, columns },
    variable: (name) => ({ LANG: 'C.UTF-8', NO_COLOR: '1' })[name],
    nowMs: () => nowMs,
    every: (_, fire) => ((frame = fire), () => undefined),
  });
  const reporter = reporterFor(isTerminal ? 'stages' : 'stage-log', environment, 'shop', 'tx-1', request);
  const now = (laterMs = 0): string => new Date(nowMs + laterMs).toISOString();
  const tell = (event: object): void =>
    reporter.told({
      kind: 'event',
      event: { at: now(), target: 'shop', transaction: 'tx-1', ...event } as EventAnswer,
    });
  return {
    tell,
    phase: (phase: string, note: string | null = null) => tell({ event: 'phase', phase, tookMs: null, note }),
    wait: (what: string, remedy = SELF, until: string | null = now(60_000)) =>
      tell({ event: 'wait', wait: { what, since: now(), until, remedy } }),
    end: (change: object = {}) =>
      tell({
        event: 'outcome',
        outcome: 'admitted',
        incarnation: 'shop@sha256:a',
        revision: 'd'.repeat(40),
        durationMs: nowMs - START_MS,
        requests: { held: 0, failed: 0, longestHoldMs: 0 },
        refusal: null,
        ...change,
      }),
    /** Lets time pass, and answers the screen. */
    after: (seconds = 0): string => {
      nowMs += seconds * 1_000;
      frame();
      return rows.join('\n');
    },
  };
}

test('a deployment shows the stages that happen, each with its time, and no phase', async (t) => {
  const { phase, wait, tell, after, end } = await terminal(t);
  for (const name of ['planned', 'materialized', 'sealed']) phase(name);
  wait('the recipe’s steps and the seal');
  tell({ event: 'progress', step: 'install', text: '10 %\r\u001b[32madded 9 packages\u001b[0m' });
  assert.match(after(12), /^Deploying shop\n {2}. build +12 s\n {4}install: added 9 packages$/);
  wait('the rehearsal of the release command on a copy of the state');
  assert.match(after(2), /rehearsal +2 s\n {4}migrating a copy of the data[^\n]*$/);
  wait('slow requests to finish, while the old version keeps serving');
  after(4);
  phase('expected-published', 'the release command: expected gap 2950 ms; expected pause 3 s; requests wait meanwhile');
  for (const name of ['activation-issued', 'incumbent-fenced']) phase(name);
  assert.match(after(1), /expected pause 3 s.*\n {2}. migrate/);
  phase('write-lease-granted');
  after(2);
  for (const name of ['ready-observed', 'route-published', 'route-observed', 'fence-cleared']) phase(name);
  phase('draining', 'nothing leaves');
  end({ requests: { held: 3, failed: 0, longestHoldMs: 2_900 } });
  assert.deepEqual(after().split('\n'), [
    'Deploying shop',
    '  ✔ build           12.0 s',
    '  ✔ rehearsal       2.0 s',
    '  ✔ slow requests   4.0 s',
    '    expected pause 3 s; requests wait meanwhile',
    '  ✔ migrate         1.0 s',
    '  ✔ start           2.0 s',
    '  ✔ switch          0.1 s',
    '✔ shop is live at ddddddd after 21.0 s.',
    '  3 requests waited up to 2.9 s; none failed.',
  ]);
});

test('a rollback builds nothing, and says so by leaving the stage out', async (t) => {
  const { phase, after, end } = await terminal(t, 'rollback');
  phase('planned');
  phase('materialized', 'not-applicable');
  phase('sealed', 'retained: commit dddddddddddd');
  for (const name of ['expected-published', 'warming', 'ready-observed']) phase(name);
  end();
  assert.match(after(), /^Rolling back shop\n {2}✔ start .*\n {2}✔ switch .*\n✔ shop is rolled back and live at d{7} /);
});

test('a failure names its stage, its cause and the next command', async (t) => {
  const { phase, after, end } = await terminal(t);
  for (const name of ['planned', 'materialized', 'sealed']) phase(name);
  phase('aborting', 'step-failed');
  assert.match(after(), /✖ build .*\n {2}. clean up$/);
  end({ outcome: 'aborted', refusal: FAILED });
  assert.deepEqual(after().split('\n').slice(2), [
    '✖ shop was not deployed: it failed at “build”. The version before stays in place.',
    'step-failed: The step test ended with 1.',
    'what to do: Correct it.',
    'then: idunn up shop',
  ]);
});

test('a way back is a stage of its own, after the one that failed', async (t) => {
  const { phase, wait, after, end } = await terminal(t);
  for (const name of ['planned', 'warming', 'write-lease-granted', 'returning']) phase(name);
  wait('the first good reading of its probe');
  end({ outcome: 'rolled-back', refusal: FAILED });
  assert.match(after(), /✖ start .*\n {2}✔ roll back .*\n✖ .* failed at “start”\. The version before serves again\./);
});

test('a deployment that failed requests does not end with a tick, and a warning stays', async (t) => {
  const { phase, after, end } = await terminal(t);
  phase('materialized', 'bound, but not asked for by the recipe: TOKEN');
  end({ requests: { held: 9, failed: 2, longestHoldMs: 2_000 } });
  assert.match(after(), /^ {2}! bound, but not asked[^]*^! shop is live .*\n {2}2 requests failed/m);
});

test('an ordinary wait asks for nothing; a freeze says what ends it, whole on a narrow terminal', async (t) => {
  const { phase, wait, tell, after, end } = await terminal(t, 'up', 30);
  phase('warming');
  wait('the first good reading of its probe', 'idunn status shows its last reading');
  tell({ event: 'progress', step: 'compile', text: 'x'.repeat(90) });
  assert.match(after(2), /waiting until it is up/);
  assert.doesNotMatch(after(), /what to do/);
  assert.ok(widthOf(after().split('\n')[2] ?? '') < 30);
  wait('the freeze of ada: release day', 'idunn freeze clear shop', null);
  assert.match(after().replaceAll('\n', ''), /release day +what to do: idunn freeze clear shop$/);
  end();
  assert.doesNotMatch(after(), /freeze|compile/, 'wrapped lines are erased too');
});

test('a freeze is shown after a project’s rehearsal', async (t) => {
  const { phase, wait, tell, after } = await terminal(t);
  phase('sealed');
  const rehearsal = { what: 'a rehearsal', since: new Date(START_MS).toISOString(), until: null, remedy: SELF };
  tell({ event: 'wait', wait: { ...rehearsal, code: 'migration-rehearsal' } });
  tell({ event: 'progress', step: 'trial', text: 'copying the data' });
  assert.match(after(2), /rehearsal[^]*copying the data$/);
  wait('the freeze of ada: release day', 'idunn freeze clear shop', null);
  assert.match(after(), /waiting for the freeze of ada: release day\n +what to do: idunn freeze clear shop$/);
});

test('a failure after the start warns of a database that Idunn does not manage', async (t) => {
  const up = await terminal(t);
  up.phase('candidate-started');
  up.end({ outcome: 'aborted', refusal: FAILED });
  assert.match(up.after(), /a database that Idunn does not manage, those changes remain/);
  assert.doesNotMatch(up.after(), /touched|as it was/);
});

test('a PostgreSQL deployment says what the copy showed, and what a failure left', async (t) => {
  const found = { copiedBytes: 2_048, copyMs: 50, leftOut: ['events'], migrationMs: 400, changesState: true };
  const shown = async (database: object, migration: object, end: object = {}) => {
    const up = await terminal(t);
    const findings = { ...found, changes: ['adds note.title'], breaksOld: [], breaksNew: [], ...database };
    up.end({ migration: { step: 'proven', backup: '/b/1', tookMs: 1, database: findings, ...migration }, ...end });
    return up.after();
  };
  assert.match(
    await shown({}, { overlap: true }),
    /rows of events\n.*adds note.title\n.*may serve.*\n +backup +\/b\/1/,
  );
  assert.match(await shown({ breaksOld: ['note.body is gone'] }, {}), /must stop first: note.body is gone/);
  assert.match(await shown({ changesState: false }, { backup: null }), /changed nothing on a copy of the database$/);
  const failed = { outcome: 'aborted', refusal: FAILED };
  assert.doesNotMatch(await shown({}, { overlap: true, step: 'backed-up' }, failed), /restored|touched/);
  assert.doesNotMatch(await shown({}, { step: 'restored' }, failed), /restored/);
});

const pipe = (t: TestContext) => terminal(t, 'up', 1_000, false);

test('a pipe gets the lines that stay on a terminal', async (t) => {
  const screens = [await terminal(t, 'up', 1_000), await pipe(t)].map(({ phase, tell, after, end }) => {
    for (const name of ['planned', 'materialized', 'sealed']) phase(name);
    tell({ event: 'progress', step: 'install', text: 'added 9 packages' });
    after(12);
    for (const name of ['expected-published', 'incumbent-fenced', 'ready-observed', 'route-published']) phase(name);
    end();
    return after(60);
  });
  assert.equal(screens[1], screens[0]);
  assert.match(
    screens[1] ?? '',
    /^Deploying shop\n {2}✔ build +12\.0 s\n[^]*\n✔ shop is live at d{7} after 12\.0 s\.$/,
  );
});

test('a pipe gets the current step after 30 seconds of silence', async (t) => {
  const { phase, tell, after } = await pipe(t);
  for (const name of ['planned', 'materialized', 'sealed']) phase(name);
  tell({ event: 'progress', step: 'install', text: 'added 9 packages' });
  assert.equal(after(29), 'Deploying shop');
  const printed = after(1);
  assert.match(printed, /^Deploying shop\n {2}◔ build +30 s\n {4}install: added 9 packages$/);
  assert.equal(after(29), printed);
});

test('F2: a pipe gets a freeze and its remedy at once, and not again in the next second', async (t) => {
  const { phase, wait, after } = await pipe(t);
  phase('planned');
  wait('the freeze of ada: release day', 'idunn freeze clear shop', null);
  const printed = after(1);
  assert.match(printed, /waiting for the freeze of ada: release day\n {4}what to do: idunn freeze clear shop$/);
  assert.equal(after(1), printed);
});
