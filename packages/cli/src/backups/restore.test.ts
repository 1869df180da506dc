import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { worksRemotely } from '../remote/reach.ts';
import { run } from '../run.ts';
import { type CannedAnswers, stage } from '../testing/stage.ts';

const backup = (kind: string, day: number, fleet = 'test') => ({
  file: `/backups/${day}.tar.gz`,
  takenAt: `2026-11-${day}T03:00:00.000Z`,
  revision: String(day).repeat(20),
  bytes: 2_048,
  reason: null,
  kind,
  fleet,
});

/** Runs the command against a daemon that refuses every transaction, and returns the first that was requested. */
async function restore(t: TestContext, words: string, typed: string[] = [], more: CannedAnswers = {}) {
  const backups = [
    backup('replaced', 29),
    backup('manual', 28, 'other'),
    backup('scheduled', 27),
    backup('migration', 26),
  ];
  const { environment, err, asked } = await stage(t, {
    'GET /v1/version': { fleet: 'test' },
    'GET /v1/targets/ghostlight/backups': { target: 'ghostlight', backups, unreadable: [] },
    ...more,
  });
  const isUnattended = typed.length === 0;
  const person = { ask: async () => typed.shift() ?? null, isUnattended: () => isUnattended };
  const code = await run(environment(['restore', ...words.split(' ')], person));
  return { code, err: err.join(''), command: asked.find(({ what }) => what === 'POST /v1/commands')?.body };
}

test('without a terminal, the backups are listed and nothing is restored', async (t) => {
  const { code, err, command } = await restore(t, 'ghostlight');
  assert.deepEqual([code, command], [2, undefined]);
  assert.match(err, /^4 +2026-11-26 03:00:00 UTC .* before a migration.* 262626262626 /m);
  assert.match(err, /--latest or --from FILE/);
});

test('at a terminal, only an offered number chooses', async (t) => {
  const { command } = await restore(t, 'ghostlight', ['y', '0', '5', ' 4 ']);
  assert.partialDeepStrictEqual(command, { file: '/backups/26.tar.gz' });
  assert.equal((await restore(t, 'ghostlight', ['', '1'])).command, undefined);
});

test('--latest skips what a restore or another fleet made', async (t) => {
  const { command } = await restore(t, 'staging --latest --from-service ghostlight');
  assert.partialDeepStrictEqual(command, { target: 'staging', file: '/backups/27.tar.gz', fromService: 'ghostlight' });
});

test('a backup from before a secret changed is tested first, and a script’s --from gets a warning', async (t) => {
  const changedOn = (day: number, counts: object | null = { files: 1 }): CannedAnswers => ({
    'GET /v1/status?target=ghostlight': {
      targets: [{ target: 'ghostlight', admitted: { revision: '27'.repeat(20) } }],
    },
    'GET /v1/secrets?target=ghostlight': {
      secrets: [{ name: 'db', bound: true, version: 2, changedAt: `2026-11-${day}T00:00:00.000Z` }],
    },
    'GET /v1/targets/ghostlight/variables': {
      variables: [{ name: 'PASSWORD', setting: { kind: 'secret', value: 'db' } }],
    },
    'POST /v1/backups/try': { outcome: 'failed', reason: 'web exited.', counts },
  });
  const refused = await restore(t, 'ghostlight --latest', [], changedOn(28));
  assert.equal(refused.command, undefined);
  assert.match(refused.err, /idunn env set ghostlight PASSWORD --secret --no-restart && idunn down ghostlight && /);

  const warned = await restore(t, 'ghostlight --from /backups/27.tar.gz', [], changedOn(28));
  assert.ok(warned.command);
  assert.match(warned.err, /^warning: PASSWORD changed after this backup/);
  assert.ok((await restore(t, 'ghostlight --latest', [], changedOn(26))).command);
  assert.doesNotMatch((await restore(t, 'ghostlight --latest', [], changedOn(28, null))).err, /idunn down/, 'damaged');

  const status = { targets: [{ target: 'ghostlight', admitted: { revision: 'new' } }] };
  const laterCommit = { ...changedOn(28), 'GET /v1/status?target=ghostlight': status };
  assert.match((await restore(t, 'ghostlight --latest', [], laterCommit)).err, /--with-code.*PASSWORD changed/);
});

test('--confirm may name the service, also from a laptop, and no other', async (t) => {
  assert.ok(worksRemotely('restore', ['latest', 'confirm']));
  assert.ok((await restore(t, 'ghostlight --latest --confirm ghostlight')).command);
  const { code, command } = await restore(t, 'ghostlight --latest --confirm shop');
  assert.deepEqual([code, command], [2, undefined]);
});

test('--with-code and --with-parts are one command, which the daemon checks and carries out', async (t) => {
  const { command } = await restore(t, 'ghostlight --latest --with-code --with-parts --detach');
  assert.partialDeepStrictEqual(command, {
    kind: 'restore',
    file: '/backups/27.tar.gz',
    withCode: true,
    withParts: true,
  });
});

test('another commit’s backup is restored only if the live release starts on it, or cannot be tried', async (t) => {
  const withTrial = (trial: object) =>
    restore(t, 'ghostlight --latest', [], {
      'GET /v1/status?target=ghostlight': { targets: [{ target: 'ghostlight', admitted: { revision: 'new' } }] },
      'POST /v1/backups/try': { commit: 'new', reason: null, ...trial },
    });
  for (const outcome of ['verified', 'not-tried'])
    assert.partialDeepStrictEqual((await withTrial({ outcome })).command, { kind: 'restore' });
  for (const trial of [{ outcome: 'failed' }, { outcome: 'verified', commit: 'old' }]) {
    const { command, err } = await withTrial(trial);
    assert.equal(command, undefined);
    assert.match(err, /does not run on this backup.*Add --with-code/s);
  }
});

test('--from asks a person before it restores a backup that the live release fails on, and no script', async (t) => {
  const fails = {
    'GET /v1/status?target=ghostlight': { targets: [{ target: 'ghostlight', admitted: { revision: 'new' } }] },
    'POST /v1/backups/try': { commit: 'new', reason: null, outcome: 'failed' },
  };
  const restores = async (...typed: string[]) =>
    (await restore(t, 'ghostlight --from /backups/26.tar.gz', typed, fails)).command !== undefined;
  assert.deepEqual([await restores(''), await restores('y'), await restores()], [false, true, true]);
});

test('a backup from before a rollback is not said to lack migrations', async (t) => {
  const outputFor = async (migratedBy: string[]): Promise<string> => {
    const { err } = await restore(t, 'ghostlight --latest', [], {
      'GET /v1/targets/ghostlight/backups': { backups: [{ ...backup('manual', 27), migratedBy }], unreadable: [] },
      'GET /v1/status?target=ghostlight': { targets: [{ target: 'ghostlight', admitted: { revision: 'a' } }] },
      'POST /v1/backups/try': { commit: 'a', reason: null, outcome: 'verified' },
    });
    return err;
  };
  assert.match(await outputFor(['b', 'a']), /has the migrations of commit a, which stays live/);
  assert.match(await outputFor(['b']), /may lack migrations of commit a. --with-code/);
});
