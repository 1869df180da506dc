import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import type { HistoryEntryAnswer } from '@idunn/client';
import { happeningsOf } from '@idunn/client/happenings';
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

test('the start after a restore does not read like a crash', () => {
  assert.deepEqual(
    lines(['continuity.restart', { transaction: 'a', cause: 'died', afterRestore: true }, 'continuity']),
    ['restart|continuity|queued|the start after the restore'],
  );
});

test('a terminal gets plain words, and a script the names of the JSON', async (t) => {
  const entries = entriesOf([
    up,
    ['transaction.outcome', { transaction: 'a', outcome: 'admitted' }],
    ['continuity.restart', { transaction: 'b', cause: 'died' }, 'continuity'],
    ['transaction.outcome', { transaction: 'b', outcome: 'restored' }],
    ['release.admitted', { build: 'f00d' }],
    ['command.accepted', { transaction: 'c', request: { kind: 'restart' } }],
    ['transaction.phase', { transaction: 'c', phase: 'incumbent-fenced' }],
    ['region.taken', { stamp: 2, from: 'web1', how: 'ended' }, 'idunn'],
  ]);
  const { environment, out } = await stage(t, {
    'GET /v1/history?limit=1000': { schema: 'idunn.history-view/v1', fleet: 'test', entries },
  });
  const piped = environment(['history']);
  await run(piped);
  assert.match(out.splice(0).join(''), /admitted[^]*continuity +restored[^]*in incumbent-fenced/);
  await run({ ...piped, out: { ...piped.out, terminal: true } });
  const rows = stripVTControlCharacters(out.join('')).trim().split('\n');
  assert.deepEqual(
    rows.map((row) => row.split(/ {2,}/).slice(1).join('|')),
    [
      'service|what|who|outcome|why',
      'notes|deploy|login:ada|done|hotfix',
      'notes|restart|idunn|done|the process exited',
      'notes|build f00d|login:ada|allowed',
      'notes|restart|login:ada|in progress|c',
      'notes|take over from web1|idunn|begun|that machine is off',
    ],
  );
});
