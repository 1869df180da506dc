import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Status, TargetHealth, TargetStatus } from '@idunn/client';
import { reasonToLeave } from '@idunn/install/adopt';
import { healthMark, styleOf } from '../render/style.ts';
import { renderStatus } from './render.ts';
import { renderTarget } from './render-target.ts';

const AT = '2026-11-30T00:00:00.000Z';
const NOW = Date.parse('2026-11-30T00:00:05.000Z');
const plainSink = { write: () => undefined, terminal: false, columns: 200 };
const style = styleOf({ variable: () => undefined }, plainSink);
const key = (digit: string): string => `ghostlight@sha256:${digit.repeat(64)}`;
const expected = { release: 'r', build: 'b', revision: 'd'.repeat(40) };

const ghostlight: TargetStatus = {
  target: 'ghostlight',
  health: 'waiting',
  desired: 'up',
  admitted: {
    incarnation: key('a'),
    release: 'r',
    build: 'b',
    revision: 'd'.repeat(40),
    activation: `act-${'1'.repeat(32)}`,
    processes: [{ pid: 4242 }],
    admittedAt: AT,
  },
  incarnations: [
    {
      incarnation: key('a'),
      role: 'admitted',
      expected,
      activation: 'act-1',
      present: { state: 'active', sequence: 7, observedAt: AT, fresh: true },
      ready: { receipt: `sha256:${'e'.repeat(64)}`, observedAt: AT },
      disagreements: [],
    },
    {
      incarnation: key('c'),
      role: 'candidate',
      expected,
      activation: 'act-2',
      present: { state: 'warming', sequence: 1, observedAt: AT, fresh: false },
      ready: null,
      disagreements: [{ code: 'endpoint-mismatch', detail: 'it listens on 9001' }],
    },
  ],
  lease: { epoch: 3, activation: `act-${'1'.repeat(32)}`, state: 'held' },
  route: {
    endpoint: 'http://127.0.0.1:8080',
    members: [{ incarnation: key('a'), backend: '127.0.0.1:9000' }],
    certificates: [
      {
        file: '/etc/tls/a.pem',
        names: ['a.example.org', 'www.a.example.org'],
        expiresAt: '2027-01-31T00:00:00.000Z',
      },
    ],
  },
  attended: [],
  static: null,
  rollout: null,
  transaction: {
    id: 'tx-1',
    kind: 'deploy',
    phase: 'warming',
    since: AT,
    waitingOn: { what: 'a disagreement', since: AT, until: AT, remedy: 'correct the candidate' },
  },
  queued: [],
  continuity: { streak: 0, nextAttemptAt: null },
  freezes: [],
  hold: null,
  incidents: [],
};

const fleet: Status = {
  schema: 'idunn.status/v1',
  fleet: 'home',
  machine: 'local',
  directory: '/fleet',
  daemon: { version: '0.1.0', pid: 7, startedAt: AT },
  separation: 'same-user',
  faults: [],
  incidents: [],
  targets: [ghostlight],
};

test('a target on a silent machine names it beside its pid, and tells the silence once', () => {
  const machine = { name: 'raven', state: 'silent', silentSince: '2026-11-29T23:57:55.000Z' } as const;
  const incident = { subject: 'ghostlight', since: AT, detail: 'It may still run.', remedy: 'Wait.' };
  const incidents = ['agent-silent', 'release-revoked'].map((code) => ({ ...incident, code }));
  const lines = renderTarget({ ...ghostlight, health: 'unknown', machine, incidents }, NOW, style);
  assert.match(lines[0] ?? '', /^ghostlight {2}\? unknown .* pid 4242 {2}on raven$/);
  assert.match(lines[1] ?? '', /raven has been silent for 2 min 10 s\. Nothing was stopped or started\. Look at/);
  assert.deepEqual(lines.join().match(/agent-silent|release-revoked/g), ['release-revoked']);
});

test('a silence in a handover does not claim that nothing was stopped', () => {
  assert.ok(ghostlight.transaction);
  const machine = { name: 'raven', state: 'silent', silentSince: AT } as const;
  const transaction = { ...ghostlight.transaction, phase: 'incumbent-fenced' } as const;
  assert.match(renderTarget({ ...ghostlight, machine, transaction }, NOW, style)[1] ?? '', /the service may be down/);
});

test('a target that waits for its next restart says why the last one failed', () => {
  const lastFailure = { code: 'agent-not-granted', reason: 'It is not granted.', remedy: 'Grant it.' };
  const lines = renderTarget({ ...ghostlight, continuity: { streak: 1, nextAttemptAt: AT, lastFailure } }, NOW, style);
  assert.ok(lines.includes('  ├─ agent-not-granted  It is not granted. What to do: Grant it.'));
});

test('the three truths of each incarnation stand side by side, disagreements below them', () => {
  assert.deepEqual(renderStatus(fleet, 'found by --fleet', NOW, style), [
    'home on local  /fleet (found by --fleet)',
    'daemon 0.1.0, pid 7, since 5 s ago; leases and seals protect against crashes and bugs only: some programs share a user',
    '',
    'ghostlight  ◔ waiting  revision dddddddddddd  admitted 5 s ago  pid 4242',
    '  ├─ deploy  warming since 00:00:00 UTC  tx-1',
    '  ├─ waiting on a disagreement, since 00:00:00 UTC, until 00:00:00 UTC at most; what to do: correct the candidate',
    '  ├─ lease   epoch 3, held by 111111111111',
    '  ├─ route   http://127.0.0.1:8080 → 127.0.0.1:9000 (aaaaaaaaaaaa)',
    '  ├─ tls     a.example.org, www.a.example.org until 2027-01-31',
    '  └─ incarnation   role       Expected        Present                       Ready',
    '     aaaaaaaaaaaa  admitted   ✔ dddddddddddd  ✔ active #7, 5 s ago          ✔ eeeeeeeeeeee, 5 s ago',
    '     cccccccccccc  candidate  ✔ dddddddddddd  ? stale: warming #1, 5 s ago  ? not seen',
    '       ✖ endpoint-mismatch: it listens on 9001',
  ]);
});

test('what is amiss with the whole fleet stands above its targets', () => {
  const lost = {
    code: 'observer-unreachable',
    subject: '_fleet',
    since: AT,
    detail: 'connect\nECONNREFUSED',
    remedy: 'Run idunn status to see the observer.',
  };
  assert.deepEqual(renderStatus({ ...fleet, incidents: [lost] }, 'found by --fleet', NOW, style).slice(2, 5), [
    '',
    '✖ observer-unreachable  connect·ECONNREFUSED (5 s ago); what to do: Run idunn status to see the observer.',
    '',
  ]);
});

test('who asked for what runs, and for what is at work, is named', () => {
  const { transaction } = ghostlight;
  assert.ok(transaction);
  const asked = { actor: 'login:ada', ref: 'main', since: AT };
  const lines = renderTarget({ ...ghostlight, asked, transaction: { ...transaction, actor: 'user:ci' } }, NOW, style);
  assert.equal(lines[1], '  ├─ asked   last by login:ada, 5 s ago: up main');
  assert.equal(lines[2], '  ├─ deploy  warming since 00:00:00 UTC, by user:ci  tx-1');
});

test('what stops a target stands with the command that ends it', () => {
  const stop = (kind: string) => ({
    by: 'ada',
    reason: 'a\nlook',
    since: AT,
    clearedBy: `idunn ${kind} clear ghostlight`,
  });
  const target = { ...ghostlight, freezes: [stop('freeze')], hold: stop('hold') };
  const lines = renderTarget(target, NOW, style);
  assert.deepEqual(
    lines.filter((line) => line.includes('to clear it')),
    [
      '  ├─ frozen  by ada, 5 s ago: a·look; to clear it: idunn freeze clear ghostlight',
      '  ├─ held    by ada, 5 s ago: a·look; to clear it: idunn hold clear ghostlight',
    ],
  );
});

test('each state of health has a sign and a word of its own, in plain ASCII too', () => {
  const all: TargetHealth[] = [
    'never-run',
    'down',
    'deploying',
    'waiting',
    'healthy',
    'degraded',
    'unhealthy',
    'unknown',
  ];
  const ascii = styleOf({ variable: () => 'C' }, { ...plainSink, terminal: true });
  for (const each of [style, { ...ascii, ...style, unicode: false }]) {
    const marks = all.map((health) => healthMark(health, each));
    assert.equal(new Set(marks.map((mark) => mark.slice(0, 1))).size, all.length, marks.join());
    assert.equal(new Set(marks.map((mark) => mark.slice(2))).size, all.length, marks.join());
  }
});

test('NO_COLOR and dumb terminals get no colour; others do', () => {
  const terminal = { ...plainSink, terminal: true };
  const painted = (variables: Record<string, string>): boolean =>
    styleOf({ variable: (name) => variables[name] }, terminal)
      .good('x')
      .includes('\u001b');
  assert.equal(painted({}), true);
  assert.equal(painted({ NO_COLOR: '1' }), false);
  assert.equal(painted({ TERM: 'dumb' }), false);
});

test('I4: on a narrow terminal the three truths stand below each other, and none is cut off', () => {
  const narrow = styleOf(
    { variable: (name) => (name === 'LANG' ? 'C.UTF-8' : name === 'NO_COLOR' ? '1' : undefined) },
    {
      ...plainSink,
      terminal: true,
      columns: 60,
    },
  );
  const lines = renderStatus(fleet, 'found by --fleet', NOW, narrow);
  const at = lines.findIndex((line) => line.includes('aaaaaaaaaaaa  admitted'));
  assert.deepEqual(
    lines.slice(at, at + 4).map((line) => line.slice(5)),
    [
      'aaaaaaaaaaaa  admitted',
      '  Expected  ✔ dddddddddddd',
      '  Present   ✔ active #7, 5 s ago',
      '  Ready     ✔ eeeeeeeeeeee, 5 s ago',
    ],
  );
  assert.match(lines.join('\n'), /cccccccccccc  candidate[^]*Ready +\? not seen\n.*✖ endpoint-mismatch/);
});

test('nothing is said of users while no service is admitted', () => {
  const targets = [
    { ...ghostlight, admitted: null },
    { ...ghostlight, target: 'observer' },
  ];
  assert.equal(renderStatus({ ...fleet, targets }, 'here', NOW, style)[1], 'daemon 0.1.0, pid 7, since 5 s ago');
});

test('a target whose data has gone back to a unit, or is on its way, is not offered for idunn up', () => {
  const said = (reason: string, more: Partial<TargetStatus> = {}): string => {
    const down = { actor: 'ada', since: AT, revision: null, reason };
    return renderTarget({ ...ghostlight, down, ...more }, NOW, style).join('\n');
  };
  assert.match(said('going back to bed'), /idunn up ghostlight/);
  assert.match(said(reasonToLeave({ name: 'a.service', user: false })), /down .*out of date.*idunn adopt/);
  assert.doesNotMatch(said('a move', { adoption: { unit: 'a.service', phase: 'copy', next: '' } }), /idunn up/);
});

test('a service without a health check is said to run, and not to be healthy', () => {
  const [head = ''] = renderTarget({ ...ghostlight, health: 'healthy', hasNoCheck: true }, NOW, style);
  assert.match(head, /^ghostlight +. runs /);
});
