import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import type { FaultKind } from '../report.ts';
import { type Episode, STORES, sequenceOf } from '../sequence.ts';
import { type Mutation, simulate } from './simulate.ts';

for (const store of STORES) {
  test(`a bad day on ${store} ends well`, async () => {
    const terminal: string[] = [];
    const { fault, crashes } = await simulate(sequenceOf(store, 1), (line) => terminal.push(line));
    assert.equal(fault, null, [...terminal, fault?.detail].join('\n'));
    assert.ok(crashes > 0);
  });
}

for (const bug of ['crash', 'vanish'] as const) {
  test(`a commit with the bug ${bug} is taken back, or the advice works, while the daemon crashes`, async () => {
    const episodes: Episode[] = [
      [{ kind: 'backup' }],
      [{ kind: 'commit', bug }],
      [{ kind: 'commit', bug }, { kind: 'commit' }],
      [{ kind: 'commit', bug, migration: 'rename' }],
    ];
    let [crashes, rollbacks] = [0, 0];
    for (const [seed, store] of STORES.entries()) {
      const terminal: string[] = [];
      const report = await simulate({ ...sequenceOf(store, seed + 1), episodes }, (line) => terminal.push(line));
      assert.equal(report.fault, null, [...terminal, report.fault?.detail].join('\n'));
      [crashes, rollbacks] = [crashes + report.crashes, rollbacks + report.counts.automaticRollbacks];
    }
    assert.ok(crashes > 0 && rollbacks >= STORES.length, `${crashes} crashes, ${rollbacks} rollbacks`);
  });
}

test('the advised backup is one that the good version ran on, also after a restore of other data', async () => {
  const episodes: Episode[] = [
    [{ kind: 'commit', bug: 'form', migration: 'rename' }, { kind: 'rollback' }],
    [{ kind: 'commit' }],
    [{ kind: 'restore', withCode: true, back: 2 }],
  ];
  assert.equal((await simulate({ ...sequenceOf('compose', 1), episodes }, () => {})).fault, null);
});

test('no backup of a bad commit’s restored data is advised', async () => {
  const episodes: Episode[] = [
    [{ kind: 'commit', bug: 'form', migration: 'rename' }],
    [{ kind: 'restore', withCode: true, back: 1 }],
  ];
  assert.equal((await simulate({ ...sequenceOf('compose', 1), episodes }, () => {})).fault, null);
});

test('a bad variable can be rolled back after a restore has taken away another commit’s column', async () => {
  const sequence = sequenceOf('mysql', 69);
  assert.equal((await simulate({ ...sequence, episodes: sequence.episodes.slice(0, 8) }, () => {})).fault, null);
});

test('a second deployment of the live release goes on after a crash, without a verdict on the incumbent', async () => {
  const sequence = sequenceOf('sqlite', 78);
  assert.equal((await simulate({ ...sequence, episodes: sequence.episodes.slice(0, 8) }, () => {})).fault, null);
});

test('a variable can change after a rollback, though the old migration refuses the newer data', async () => {
  const episodes: Episode[] = [
    [{ kind: 'commit', migration: 'add' }],
    [{ kind: 'rollback' }],
    [{ kind: 'variable', isBad: false }],
  ];
  for (const store of STORES)
    assert.equal((await simulate({ ...sequenceOf(store, 2), episodes }, () => {})).fault, null);
});

const BACK_PAST_RENAME: Episode[] = [[{ kind: 'commit', migration: 'rename' }, { kind: 'rollback' }]];

test('a backup from after a rollback that broke the app names the commit that fits it', async () => {
  const terminal: string[] = [];
  const episodes: Episode[] = [...BACK_PAST_RENAME, [{ kind: 'restore', withCode: true, back: 0 }]];
  assert.equal((await simulate({ ...sequenceOf('sqlite', 1), episodes }, (line) => terminal.push(line))).fault, null);
  assert.match(terminal.join('\n'), /This backup is from after a rollback/);
});

test('a project is not rolled back to a version that its trial saw fail', async () => {
  const terminal: string[] = [];
  const sequence = { ...sequenceOf('compose', 1), episodes: BACK_PAST_RENAME };
  assert.equal((await simulate(sequence, (line) => terminal.push(line))).fault, null);
  assert.match(terminal.join('\n'), /contract-breaking: .* it failed on a copy/);
});

for (const sequence of [sequenceOf('sqlite', 25), sequenceOf('postgres', 37)]) {
  test(`${sequence.store}: the advice works if the last good version is no longer kept`, async () => {
    const terminal: string[] = [];
    assert.equal((await simulate(sequence, (line) => terminal.push(line))).fault, null);
    assert.match(terminal.join('\n'), /Idunn no longer keeps/);
  });
}

const MUTANTS: readonly (readonly [name: string, caughtAs: FaultKind, episodes: Episode[], Mutation])[] = [
  [
    'advises a plain rollback after every bad commit',
    'wrongAdvice',
    [[{ kind: 'commit', bug: 'form', migration: 'rename' }]],
    (ports) => ({ ...ports, watch: { lastGoodRelease: () => undefined, remedyOf: () => 'Run idunn rollback app.' } }),
  ],
  [
    'pairs every backup with the live commit',
    'mismatched',
    [[{ kind: 'commit', migration: 'add' }], [{ kind: 'restore', withCode: true }]],
    ({ restore = assert.fail(), ...ports }) => ({
      ...ports,
      restore: {
        ...restore,
        async verify(request, signal) {
          const [verified, revision] = [await restore.verify(request, signal), request.plan.source.commit];
          return verified.ok ? ok({ ...verified.value, revision, migratedBy: [revision] }) : verified;
        },
      },
    }),
  ],
  [
    'undoes a failed migration with an older backup',
    'lost',
    [[{ kind: 'backup' }], [{ kind: 'commit', migration: 'fail-live' }]],
    ({ migration = assert.fail(), ...ports }) => {
      const file = '/backups/manual-2';
      return { ...ports, migration: { ...migration, backUp: async () => ok({ file, digest: file }) } };
    },
  ],
];

for (const [name, caughtAs, episodes, mutation] of MUTANTS) {
  test(`a variant that ${name} is caught as ${caughtAs}`, async () => {
    const sequence = { ...sequenceOf('sqlite', 1), episodes };
    assert.equal((await simulate(sequence, () => {})).fault, null);
    assert.equal((await simulate(sequence, () => {}, mutation)).fault?.kind, caughtAs);
  });
}
