import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import type { HistoryEntryAnswer } from '@idunn/client';
import { happeningsOf } from '@idunn/client/happenings';
import { openFailureIn, timelineOf, withoutIds } from '@idunn/client/timeline';
import { fileWithPath } from '@idunn/kernel';
import { run } from '../run.ts';
import { stage } from '../testing/stage.ts';

type Drafted = readonly [kind: string, body: HistoryEntryAnswer['body'], actor?: string];

/** Newest first, as the daemon answers. */
const entriesOf = (drafts: readonly Drafted[]): HistoryEntryAnswer[] =>
  drafts
    .map(([kind, body, actor = 'login:ada'], index) => ({
      schema: 'idunn.history/v1' as const,
      sequence: index + 1,
      previous: `sha256:${'0'.repeat(64)}`,
      digest: `sha256:${'1'.repeat(64)}`,
      at: '2026-11-30T09:00:00.000Z',
      atMs: 0,
      subject: 'notes',
      tenant: 'local',
      kind,
      actor,
      body,
    }))
    .toReversed();

const lines = (...drafts: readonly Drafted[]): string[] =>
  happeningsOf(entriesOf(drafts)).map(({ what, who, outcome, why }) => [what, who, outcome, why].join('|'));

const up: Drafted = ['command.accepted', { transaction: 'a', request: { kind: 'up', ref: null }, reason: 'hotfix' }];

test('a transaction is one line with who, why and its outcome, whatever happens meanwhile', () => {
  assert.deepEqual(
    lines(
      ['transaction.outcome', { transaction: 'older', outcome: 'admitted' }],
      up,
      ['command.accepted', { transaction: 'b', request: { kind: 'restart' } }, 'user:ci'],
      ['command.accepted', { transaction: 'c', request: { kind: 'up', ref: 'next' } }],
      ['transaction.phase', { transaction: 'a', phase: 'sealed', revision: 'c'.repeat(40) }],
      [
        'command.accepted',
        { transaction: 'a', request: { kind: 'cancel', transaction: 'a' }, reason: 'no' },
        'login:bo',
      ],
      [
        'transaction.outcome',
        { transaction: 'a', outcome: 'cancelled', revision: 'f'.repeat(40), refusal: { code: 'x' } },
      ],
      ['transaction.phase', { transaction: 'b', phase: 'warming' }],
    ),
    [
      'deploy cccccccccccc|login:ada|cancelled: x|hotfix',
      'restart|user:ci|in warming|',
      'deploy next|login:ada|queued|',
      'cancel|login:bo|accepted|no',
    ],
  );
});

test('restarts, commands, incidents, freezes and kinds that are new have a line each', () => {
  assert.deepEqual(
    lines(
      ['continuity.waiting', {}, 'continuity'],
      ['continuity.restart', { transaction: 'a', cause: 'died' }, 'continuity'],
      ['incident.opened', { incident: 'i', code: 'crash-loop' }, 'idunn'],
      ['transaction.outcome', { transaction: 'a', outcome: 'restored', refusal: null }],
      ['incident.closed', { incident: 'i', code: 'crash-loop' }, 'idunn'],
      ['exec.started', { run: 'e', command: ['echo', 'a b'], withLease: true, reason: 'a look' }],
      ['exec.started', { run: 'f', command: [], withLease: false }],
      ['exec.ended', { run: 'e', outcome: 'exited', exitCode: 3 }],
      ['freeze.engaged', { reason: 'release day' }, 'ada'],
      ['hold.engaged', { by: 'login:ada/page:bo', steward: null }, 'root'],
      ['freeze.cleared', { by: 'login:ada/page:bo', steward: 'grace' }, 'grace'],
      ['comet.sighted', { name: 'halley' }],
    ),
    [
      'restart|continuity|restored|the process exited',
      'incident crash-loop|idunn|closed|',
      'exec --with-lease echo "a b"|login:ada|exit 3|a look',
      'exec (shell)|login:ada|running|',
      'freeze|user:ada|engaged|release day',
      'hold|login:ada/page:bo|engaged|',
      'freeze|user:grace|cleared|',
      'comet halley|login:ada|sighted|',
    ],
  );
});

test('routine that repeats is one line, until somebody does something', () => {
  const job = (name: string, detail: string | null = null): Drafted => [
    'job.ended',
    { job: name, outcome: detail === null ? 'succeeded' : 'failed', detail },
    'schedule',
  ];
  assert.deepEqual(lines(job('a'), job('b'), job('a', 'exit code 1'), job('a'), up, job('a')), [
    'job b|schedule|succeeded|',
    'job a|schedule|failed (exit code 1)|',
    'job a|schedule|succeeded (2 times)|',
    'deploy|login:ada|queued|hotfix',
    'job a|schedule|succeeded|',
  ]);
});

test('the command reads back to the beginning of what it shows', async (t) => {
  const steps = Array.from({ length: 999 }, (): Drafted => ['transaction.progress', { transaction: 'a' }]);
  const entries = entriesOf([up, ...steps, ['transaction.outcome', { transaction: 'a', outcome: 'aborted' }]]);
  const view = { schema: 'idunn.history-view/v1', fleet: 'test' };
  const { environment, out } = await stage(t, {
    'GET /v1/history?limit=1000': { ...view, entries: entries.slice(0, 1_000) },
    'GET /v1/history?limit=1000&before=2': { ...view, entries: entries.slice(1_000) },
  });
  assert.equal(await run(environment(['history'])), 0);
  assert.equal(
    out.join(''),
    'when (UTC)           target  what    who        outcome  why\n' +
      '2026-11-30 09:00:00  notes   deploy  login:ada  aborted  hotfix  a\n',
  );
});

test('scheduled runs that differ only in their duration are one line', () => {
  const ended = (id: string, outcome: string, detail: string, durationMs: number): Drafted => [
    'job.ended',
    { job: 'sweep', run: id, outcome, detail, durationMs },
    'schedule',
  ];
  assert.deepEqual(
    lines(
      ended('a', 'succeeded', 'exit 0', 20),
      ended('b', 'failed', 'exit 3', 30),
      ended('c', 'succeeded', 'exit 0', 40),
    ),
    ['job sweep|schedule|failed after 30 ms (exit 3)|', 'job sweep|schedule|succeeded after 40 ms (2 times)|'],
  );
});

test('a restore of one path names it', () => {
  const restore = (file: string): string[] =>
    lines(['command.accepted', { transaction: 'a', request: { kind: 'restore', file } }]);
  assert.deepEqual(restore(fileWithPath('/b/one.tar', 'uploads/für mich')), [
    'restore uploads/für mich|login:ada|queued|',
  ]);
  assert.deepEqual(restore('/b/one.tar'), ['restore|login:ada|queued|']);

  const request = { kind: 'restore', file: fileWithPath('/b/one.tar', 'uploads/a') };
  const entries = entriesOf([
    ['command.accepted', { transaction: 'a', request }],
    ['transaction.outcome', { transaction: 'a', outcome: 'done', refusal: null, requests: { measured: false } }],
  ]);
  const [shown] = timelineOf({ entries }, 'notes');
  assert.deepEqual([shown?.title, shown?.detail], ['Restored a backup (only uploads/a)', 'from one.tar']);
});

test('the start after a restore does not read like a crash', () => {
  assert.deepEqual(
    lines(['continuity.restart', { transaction: 'a', cause: 'died', afterRestore: true }, 'continuity']),
    ['restart|continuity|queued|the start after the restore'],
  );
});

test('a terminal gets plain words, and a script the names of the JSON', async (t) => {
  const entries = entriesOf([
    up,
    [
      'transaction.phase',
      { transaction: 'a', phase: 'expected-published', note: 'tried 40 real requests on the copy' },
    ],
    [
      'transaction.outcome',
      { transaction: 'a', outcome: 'admitted', revision: 'c0ffee123', requests: { held: 14, failed: 0 } },
    ],
    ['continuity.restart', { transaction: 'b', cause: 'died' }, 'continuity'],
    ['transaction.outcome', { transaction: 'b', outcome: 'restored', requests: { measured: false } }],
    ['release.admitted', { build: 'f00d' }],
    ['command.accepted', { transaction: 'c', request: { kind: 'restart' } }],
    ['transaction.phase', { transaction: 'c', phase: 'incumbent-fenced' }],
    ['region.taken', { stamp: 2, from: 'web1', how: 'ended' }, 'idunn'],
  ]);
  const { environment, out } = await stage(t, {
    'GET /v1/history?limit=1000': { schema: 'idunn.history-view/v1', fleet: 'test', entries },
    'GET /v1/history?brief=true&limit=1000': { entries, commitSubjects: { c0ffee123: 'Add tags' } },
  });
  const piped = environment(['history']);
  await run(piped);
  assert.match(out.splice(0).join(''), /admitted[^]*continuity +restored[^]*in incumbent-fenced/);
  await run({ ...piped, out: { ...piped.out, terminal: true } });
  const rows = stripVTControlCharacters(out.join('')).trim().split('\n');
  assert.deepEqual(
    rows.map((row) =>
      row
        .split(/ {2,}/)
        .slice(1)
        .filter((cell) => /\w{3}/.test(cell))
        .join('|'),
    ),
    [
      'service|who|what',
      'notes|ada|Deployed c0ffee1 Add tags',
      'rehearsed with 40 real requests; at the switch 14 waited, none failed',
      'hotfix',
      'notes|Idunn|Restarted',
      'the process exited',
      'notes|ada|Allowed a build again',
      'notes|ada|Restarting',
      'notes|Idunn|Take over from web1: begun',
      'that machine is off',
    ],
  );
});

const timeline = (...drafts: readonly Drafted[]): string[] =>
  timelineOf({ entries: entriesOf(drafts) }).map(({ title, commit, who, tone, detail }) =>
    [title, commit, who, tone, detail].join('|'),
  );

test('a failed build names the commit that was tried, and its own error', () => {
  const refusal = { code: 'step-failed', reason: 'A step failed.', detail: { lastLines: ['TypeError: x', '  at y'] } };
  assert.deepEqual(
    timeline(
      up,
      ['transaction.phase', { transaction: 'a', phase: 'materialized', commit: 'new' }],
      ['transaction.outcome', { transaction: 'a', outcome: 'aborted', revision: 'old', refusal }],
    ),
    ['Deployment failed|new|ada|bad|TypeError: x'],
  );
});

test('a timeline folds what Idunn repeats, omits routine jobs, and words an unknown kind', () => {
  const backup: Drafted = ['backup.taken', { file: '/a', bytes: 2048 }, 'schedule'];
  const job: Drafted = ['job.ended', { job: 'sweep', run: 'r', outcome: 'succeeded' }, 'schedule'];
  assert.deepEqual(timeline(backup, job, backup, ['cache.cleared', { name: 'pages' }, 'login:ada/page:grace']), [
    'Cache pages: cleared||grace|plain|',
    'Backed up (2 times)||schedule|plain|2 KiB',
  ]);
});

const deployment = (transaction: string, outcome: string, isLive: boolean): Drafted[] => [
  ['command.accepted', { transaction, request: { kind: 'up' } }],
  ['transaction.phase', { transaction, phase: 'materialized', commit: 'c', isLive }],
  ['transaction.outcome', { transaction, outcome, requests: { measured: false } }],
];

test('a secret variable is one change of settings, which leaves the last failure open', () => {
  const drafts: Drafted[] = [
    ...deployment('a', 'aborted', false),
    ['secret.set', { name: 'other' }],
    ['secret.set', { name: 'env.KEY' }],
    ['variable.created', { name: 'KEY', secret: 'env.KEY' }],
    ...deployment('b', 'admitted', true),
  ];
  const entries = timelineOf({ entries: entriesOf(drafts) });
  assert.deepEqual(
    entries.map(({ title }) => title),
    ['Applied the settings to', 'Set the variable KEY', 'Set the secret other', 'Deployment failed'],
  );
  assert.equal(openFailureIn(entries)?.transaction, 'a');
  const mended = entriesOf([...drafts, ...deployment('c', 'admitted', false)]);
  assert.equal(openFailureIn(timelineOf({ entries: mended })), undefined);
});

test('a message keeps an id only in a command', () => {
  assert.equal(
    withoutIds('The deployment of 0123456789ab by user:root/page failed (tx-0123abcd): run idunn expire tx-0123abcd'),
    'The deployment of 0123456 by root failed: run idunn expire tx-0123abcd',
  );
  assert.equal(withoutIds('The process of act-0123abcd exited'), 'The app exited');
  assert.equal(withoutIds('act-0123abcd runs'), 'act-0123abcd runs');
  assert.equal(withoutIds('tx-0123abcd is at work'), 'An operation is at work');
});
