import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { keyOf } from '@idunn/authority';
import { must, SAMPLE_TARGET } from '@idunn/authority/testing';
import { openBackups } from '@idunn/host';
import { ok, type RecordValue, refusal, refused, systemTimers } from '@idunn/kernel';
import type { CopiesDriver } from '@idunn/replication/copies';
import { NO_MINIO, startMinio } from '@idunn/replication/testing';
import { createSqliteLease } from '@idunn/stores';
import { PackageMachines } from '../../testing/package-machines.ts';
import { backUpMoment } from './from-region.ts';

test('a moment becomes a backup that names the release and the schema of its time', { skip: NO_MINIO }, async (t) => {
  const bucket = await (await startMinio(t)).bucket();
  const home = await new PackageMachines(t, bucket).addHome('web1');
  const { context, packages } = home;
  const { release } = must(await packages.store('shop', await home.seal(1)));
  const { plan } = must(await packages.local('shop', release));
  const record = { ...SAMPLE_TARGET, target: 'shop', admitted: { ...SAMPLE_TARGET.admitted, ...(await home.seal(2)) } };
  const next = record as unknown as RecordValue;
  await context.store.commit({ mutations: [{ key: keyOf('target', 'shop'), expect: 'absent', next }] });
  const scratch = join(context.directories.state, 'copies');
  const lease = createSqliteLease();
  t.after(() => lease.close());
  const [{ directories }, timers] = [context, systemTimers];
  const { backups, assemble } = openBackups(
    { directories, uid: 1, secrets: { timers }, timers, warn: (_part, text) => assert.fail(text) },
    lease,
  );
  const restoreAt: CopiesDriver['restoreAt'] = async (_service, { file, atMs }) => {
    if (atMs < 1_000) return refused(refusal('copy-missing', 'Nothing is that old.'));
    using database = new DatabaseSync(file);
    database.exec('CREATE TABLE orders (id)');
    return ok({ stamp: 1, position: 1, storedMs: 1_000, bytes: 0, release });
  };
  const at = (atMs: number) =>
    backUpMoment(
      { context, host: { assembleBackup: assemble } as never, bucket, copies: { restoreAt } },
      { service: 'shop', atMs },
      { actor: 'ada', tenant: 'local' },
      t.signal,
    );

  const { file, stores } = must(await at(2_000));
  assert.deepEqual(stores, [{ id: 'db', storedAt: '1970-01-01T00:00:01.000Z' }]);
  const state = (plan.launch && plan.state) ?? assert.fail();
  const { manifest } = must(await backups.check('shop', { id: 'check', file, state }, t.signal));
  assert.deepEqual([manifest.revision, manifest.stateSchema, manifest.entries], ['1'.repeat(40), 'shop/1', 1]);
  assert.equal(must(await at(2_000)).file, file, 'a repeat replaces its file');
  const refusals = [await at(999), await at(Date.now() + 60_000)].map((one) => one.ok || one.refusal.code);
  assert.deepEqual(refusals, ['copy-missing', 'request-invalid']);
  assert.deepEqual([readdirSync(scratch), readdirSync(join(file, '..')).length], [[], 1]);
});
