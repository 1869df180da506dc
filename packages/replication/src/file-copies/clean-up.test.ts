import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { test } from 'node:test';
import { digestBytes, refusal, refused, seen, systemClock, unknown } from '@idunn/kernel';
import type { BlobBucket, Claim } from '@idunn/region';
import { NO_MINIO, startMinio } from '../s3/testing/minio.ts';
import { cleanUp, startCleanUp } from './clean-up.ts';
import { found } from './lists.ts';
import { siteOf, treeOf, valueOf } from './testing/site.ts';

const DAY_MS = 86_400_000;
const keepMs = 7 * DAY_MS;
const { signal } = new AbortController();

const claim: Claim = {
  schema: 'idunn.claim/v1',
  write: 'w',
  service: 'wiki',
  stamp: 3,
  home: { member: 'web1', run: 'r' },
  next: null,
  settled: true,
  release: digestBytes('release'),
  needs: { memoryBytes: 0, interpreters: [], users: [], warmCopies: 0, group: null },
  source: {
    how: 'released',
    from: 'web2',
    copy: { stamp: 2, positions: { uploads: 1 }, untilMs: 0 },
    marker: null,
    proof: null,
    atMs: Date.now(),
  },
  wanted: 'running',
  avoid: [],
  attempts: 0,
  losses: [],
};

test('a clean-up deletes what nothing needs, and a death in it breaks no copy', { skip: NO_MINIO }, async (t) => {
  const bucket = await (await startMinio(t)).bucket();
  const keys = async (prefix: string) => (found(await bucket.list(prefix)) ?? []).map(({ key }) => key);
  const [first, second, reader] = [siteOf(t, bucket), siteOf(t, bucket), siteOf(t, bucket)];
  for (const name of ['stays', 'changes']) first.write(name, `${name} under stamp 1`);
  valueOf(await first.copier.finish(first.store, 1, 60_000));
  first.write('changes', 'again');
  const position = valueOf(await first.copier.finish(first.store, 1, 60_000));
  renameSync(valueOf(await second.copier.fetch(second.store, { stamp: 1, position })).path, second.directory);
  await second.copier.send(second.store, 2, { stamp: 1, position });
  await second.when(() => second.copier.sending(second.store)?.position === 1);
  valueOf(await second.copier.finish(second.store, 2, 60_000));
  for (const key of ['data/wiki/1/db/main/x', 'data/wiki-2/1/db/main/x', 'race-tests/left', 'beats/web1']) {
    await bucket.put(key, Buffer.from('x'), { absent: true });
  }
  const all = await keys('');
  const isWhole = async () => {
    valueOf(await reader.copier.halt(reader.store));
    const { path } = valueOf(await reader.copier.fetch(reader.store, { stamp: 2, position: 1 }));
    assert.deepEqual(treeOf(path), treeOf(first.directory));
  };

  await cleanUp(bucket, claim, { nowMs: Date.now() + 6 * DAY_MS, keepMs }, signal);
  assert.deepEqual(await keys(''), all, 'nothing is old enough');

  const later = { nowMs: Date.now() + 8 * DAY_MS, keepMs };
  const dying: BlobBucket = {
    ...bucket,
    remove: ([key = '']) => bucket.remove([key]).then(() => refused(refusal('bucket-unreachable', 'It died.'))),
  };
  for (let left = 3; left > 0; left--) {
    await assert.rejects(cleanUp(dying, claim, later, signal), /It died/);
    await isWhole();
  }
  assert.deepEqual(await keys('data/'), ['data/wiki-2/1/db/main/x', 'data/wiki/2/files/uploads/000000000001']);
  await assert.rejects(cleanUp({ ...bucket, download: async () => unknown('away') }, claim, later, signal), /away/);
  assert.equal((await keys('blobs/')).length, 3, 'a list that cannot be read may name any blob');

  const rounds: (() => void)[] = [];
  const done = Promise.withResolvers<void>();
  const stop = startCleanUp({
    bucket: {
      ...bucket,
      list: async (prefix) =>
        prefix === 'beats/'
          ? seen([{ key: 'beats/web1', version: '', bytes: 1, modifiedMs: later.nowMs }])
          : bucket.list(prefix),
    },
    clock: systemClock(),
    timers: {
      after(_delayMs, fire) {
        if (rounds.push(fire) === 2) done.resolve();
        return () => {};
      },
    },
    keepMs,
    claims: () => [claim],
    onFault: (because) => done.reject(new Error(because)),
  });
  rounds[0]?.();
  await done.promise;
  await stop();
  assert.deepEqual([(await keys('blobs/')).length, await keys('race-tests/')], [2, []]);
  await isWhole();
});
