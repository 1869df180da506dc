import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { absent, refusal, refused, seen } from '@idunn/kernel';
import type { BlobBucket } from '@idunn/region';
import { type Minio, NO_MINIO, startMinio } from '../s3/testing/minio.ts';
import { filesOf, found, Lists } from './lists.ts';
import { fetchFilesAt } from './moment.ts';
import { blobsAmong, type FileContext, siteOf, treeOf, valueOf } from './testing/site.ts';

const AMPLE_MS = 60_000;
const AWAY = refused(refusal('bucket-unreachable', 'The store is away.'));

const finish = async ({ copier, store }: FileContext, stamp = 1): Promise<number> =>
  valueOf(await copier.finish(store, stamp, AMPLE_MS));
const fetched = async ({ copier, store }: FileContext, position: number, stamp = 1): Promise<string> =>
  valueOf(await copier.fetch(store, { stamp, position })).path;
const positionOf = ({ copier, store }: FileContext): number => copier.sending(store)?.position ?? 0;
const reasonOf = (outcome: { ok: boolean; refusal?: { reason: string } }): string =>
  outcome.refusal?.reason ?? 'no refusal';

describe('copies of files, over a real MinIO', { skip: NO_MINIO, timeout: 120_000 }, () => {
  let minio: Minio;
  const ends: (() => Promise<void>)[] = [];
  before(async () => {
    minio = await startMinio({ after: (end) => ends.push(end) });
  });
  after(() => Promise.all(ends.map((end) => end())));
  const newBucket = (): Promise<BlobBucket> => minio.bucket(randomUUID());

  test('a flush holds every earlier write, and its list outlasts the later ones while it is pinned', async (t) => {
    const bucket = await newBucket();
    const [home, next] = [siteOf(t, bucket, { mayThin: () => false }), siteOf(t, bucket)];
    valueOf(await home.copier.send(home.store, 1, null));
    const positions: number[] = [];
    for (let round = 0; round < 40; round++) {
      home.write('round', `${round}`);
      positions.push(valueOf(await home.copier.flush(home.store, AMPLE_MS)));
    }
    assert.equal(fs.readFileSync(join(await fetched(next, positions[1] ?? 0), 'round'), 'utf8'), '1');
  });

  test('a moment gets the last list before it, of the latest stamp that reaches back so far', async (t) => {
    const bucket = await newBucket();
    const [home, next] = [siteOf(t, bucket), siteOf(t, bucket)];
    const copies = [
      [home, 1],
      [home, 1],
      [home, 1],
      [next, 2],
    ] as const;
    const moments: number[] = [];
    for (const [index, [context, stamp]] of copies.entries()) {
      context.write('page', `version ${index}`);
      moments.push((await new Lists(bucket, context.store, stamp).read(await finish(context, stamp))).untilMs);
    }
    const pageAt = async (atMs: number): Promise<string> => {
      const work = fs.mkdtempSync(join(next.store.work, 'moment-'));
      const made = await fetchFilesAt(bucket, { ...home.store, atMs, work }, t.signal);
      return made.ok ? fs.readFileSync(join(made.value.path, 'page'), 'utf8') : made.refusal.code;
    };
    for (const [index, atMs] of moments.entries()) {
      assert.equal(await pageAt(atMs), `version ${index}`);
      assert.equal(await pageAt(atMs - 1), index === 0 ? 'copy-missing' : `version ${index - 1}`);
    }
  });

  test('bytes, modes, times, links, empty directories and odd names arrive; inner stores do not', async (t) => {
    const bucket = await newBucket();
    const [home, next] = [siteOf(t, bucket, { inner: ['a/index.db'] }), siteOf(t, bucket)];
    const at = (path: string): string => join(home.directory, path);
    for (const path of ['a/b/grüße 100%+?.txt', 'line\nbreak', 'locked/file', 'run']) home.write(path, path);
    home.write('empty', '');
    home.write('large', randomBytes(9 * 2 ** 20));
    fs.writeFileSync(Buffer.concat([Buffer.from(at('latin-')), Buffer.from([0xe4, 0xff])]), 'no UTF-8');
    fs.mkdirSync(at('nothing here'), 0o750);
    fs.symlinkSync('/etc', at('outside'));
    fs.symlinkSync('gone', at('dangling'));
    fs.linkSync(at('run'), at('second name'));
    fs.chmodSync(at('run'), 0o755);
    fs.chmodSync(at('locked'), 0o555);
    execFileSync('mkfifo', [at('fifo')]);
    const expected = treeOf(home.directory);
    for (const path of ['a/index.db', 'a/index.db-wal']) home.write(path, 'travels by itself');
    fs.chmodSync(at('run'), 0o4755);

    const position = await finish(home);
    assert.deepEqual(treeOf(await fetched(next, position)), expected);
    assert.deepEqual(await home.copier.differs(home.store, { stamp: 1, position }, home.directory), absent);
    assert.equal(await finish(home), position, 'a repeat writes no list');
  });

  test('a release and its taker move only what changed, also after a rename and a restart', async (t) => {
    const bucket = await newBucket();
    const [first, next] = [siteOf(t, bucket), siteOf(t, bucket)];
    for (const name of ['old/a', 'old/b', 'c', 'd', 'e']) first.write(name, randomBytes(4_000));
    await first.copier.send(first.store, 1, null);
    await first.when(() => positionOf(first) === 1);
    await next.copier.follow(next.store, 1, 'close');
    await next.when(() => next.copier.following(next.store)?.state === 'current');
    await first.copier.close();

    const home = first.again();
    const at = (path: string): string => join(home.directory, path);
    fs.renameSync(at('old'), at('new'));
    fs.rmSync(at('d'));
    home.write('d/now a directory', 'x');
    const { atime, mtime } = fs.statSync(at('c'));
    home.write('c', randomBytes(4_000));
    fs.utimesSync(at('c'), atime, mtime);
    fs.chmodSync(at('e'), 0o600);
    next.downloads.length = 0;
    assert.deepEqual(treeOf(await fetched(next, await finish(home))), treeOf(home.directory));
    assert.deepEqual([blobsAmong(home.uploads), blobsAmong(next.downloads)], [2, 2]);
  });

  test('a release does not open a file that has not changed', async (t) => {
    const home = siteOf(t, await newBucket());
    home.write('large', randomBytes(100_000));
    const file = join(home.directory, 'large');
    // A file that was written a moment ago is read once more, so this waits until one is trusted.
    while (Date.now() - fs.statSync(file).ctimeMs < 50) await new Promise(setImmediate);
    await finish(home);
    home.write('small', 'x');
    const handle = await fs.promises.open(file);
    const read = t.mock.method(Object.getPrototypeOf(handle) as typeof handle, 'read');
    await handle.close();
    await finish(home);
    assert.equal(read.mock.callCount(), 1);
  });

  test('R5: a taker gets exactly the list that it names, also when its follower is ahead', async (t) => {
    const bucket = await newBucket();
    const [home, next] = [siteOf(t, bucket), siteOf(t, bucket)];
    home.write('a', 'one');
    const [named, expected] = [await finish(home), treeOf(home.directory)];
    home.write('a', 'two');
    home.write('late/b', 'late');
    await finish(home);
    await next.copier.follow(next.store, 1, 'warm');
    await next.when(() => next.copier.following(next.store)?.state === 'current');
    assert.deepEqual(treeOf(await fetched(next, named)), expected);
    assert.equal(next.copier.following(next.store), null);
    valueOf(await next.copier.halt(next.store));
    assert.deepEqual(fs.readdirSync(next.store.work), []);
  });

  test('the first list after a take is the source, so the new stamp is never less than it', async (t) => {
    const bucket = await newBucket();
    const [home, next, third] = [siteOf(t, bucket), siteOf(t, bucket), siteOf(t, bucket)];
    home.write('a', 'released');
    const position = await finish(home);
    fs.renameSync(await fetched(next, position), next.directory);
    next.write('b', 'never stored');
    next.upload = async (key, ...rest) => (key.startsWith('blobs/') ? AWAY : bucket.upload(key, ...rest));
    assert.deepEqual(await third.copier.newest(third.store, 2), absent);
    await next.copier.send(next.store, 2, { stamp: 1, position });
    await next.when(() => next.copier.sending(next.store)?.problem !== null);
    assert.equal(next.copier.sending(next.store)?.problem, 'The store is away');
    assert.deepEqual(await third.copier.newest(third.store, 2), await third.copier.newest(third.store, 1));
    assert.deepEqual(treeOf(await fetched(third, 1, 2)), treeOf(home.directory));
  });

  test('continuous: an open file and a new directory are stored, and later writes do not put it off', async (t) => {
    const bucket = await newBucket();
    const [home, next] = [siteOf(t, bucket, { filesEvery: 'continuous' }), siteOf(t, bucket)];
    home.write('log', '');
    const log = fs.openSync(join(home.directory, 'log'), 'a');
    await home.copier.send(home.store, 1, null);
    await home.when(() => positionOf(home) === 1);
    const writing = setInterval(() => fs.writeSync(log, 'line\n'), 5);
    await home.when(() => positionOf(home) >= 3).finally(() => clearInterval(writing));
    fs.closeSync(log);
    for (const path of ['new/deep/a', 'new/deep/b']) {
      home.write(path, path);
      for (let position = positionOf(home); ; position++) {
        await home.when(() => positionOf(home) >= position);
        if (String(treeOf(await fetched(next, position))) === String(treeOf(home.directory))) break;
      }
    }
  });

  test('at an interval a change waits, is not late, and is stored once a release is near', async (t) => {
    const home = siteOf(t, await newBucket());
    home.write('a', 'one');
    await home.copier.send(home.store, 1, null);
    await home.when(() => positionOf(home) === 1);
    const { untilMs, dueMs = 0 } = home.copier.sending(home.store) ?? {};
    assert.ok(dueMs - (untilMs ?? dueMs) > 890_000);
    home.write('a', 'two');
    home.copier.hasten?.(home.store);
    await home.when(() => positionOf(home) === 2);
  });

  test('a file that changes while it is read is marked torn, and is never released so', async (t) => {
    const bucket = await newBucket();
    const home = siteOf(t, bucket);
    home.write('log', 'begun');
    home.upload = (key, ...rest) => {
      if (key.startsWith('blobs/')) fs.appendFileSync(join(home.directory, 'log'), ' and more');
      return bucket.upload(key, ...rest);
    };
    assert.match(reasonOf(await home.copier.finish(home.store, 1, AMPLE_MS)), /something still writes log/);
    const lists = new Lists(bucket, home.store, 1);
    assert.deepEqual(
      filesOf((await lists.read(1)).entries).map(({ size, torn }) => [size, torn]),
      [[5, true]],
    );
    home.upload = (...request) => bucket.upload(...request);
    assert.equal(filesOf((await lists.read(await finish(home))).entries)[0]?.torn, undefined);
  });

  test('a death at each upload, landed or not, leaves only whole lists, and no position is used twice', async (t) => {
    for (const [step, lands] of [1, 2, 3].flatMap((one) => [[one, false] as const, [one, true] as const])) {
      const bucket = await newBucket();
      const [home, next] = [siteOf(t, bucket), siteOf(t, bucket)];
      home.write('a', 'one');
      await finish(home);
      home.write('a', 'two');
      home.write('b', 'three');
      let uploads = 0;
      home.upload = async (...request) => {
        const mine = ++uploads;
        const answer = mine < step || (mine === step && lands) ? await bucket.upload(...request) : AWAY;
        return mine < step ? answer : AWAY;
      };
      assert.equal((await home.copier.finish(home.store, 1, AMPLE_MS)).ok, false);
      await fetched(next, found(await next.copier.newest(next.store, 1))?.position ?? 0);
      const reborn = home.again();
      reborn.write('a', 'one');
      assert.deepEqual(treeOf(await fetched(next.again(), await finish(reborn))), treeOf(home.directory));
      const keys = [...home.uploads, ...reborn.uploads];
      assert.equal(new Set(keys).size, keys.length);
    }
  });

  test('a release that takes too long is refused, and writes no list afterwards', async (t) => {
    const bucket = await newBucket();
    const home = siteOf(t, bucket);
    home.write('a', 'one');
    const refusedAt = Promise.withResolvers<void>();
    home.upload = (key, content) => refusedAt.promise.then(() => bucket.upload(key, content));
    assert.match(reasonOf(await home.copier.finish(home.store, 1, 200)), /took more than 200 ms/);
    refusedAt.resolve();
    valueOf(await home.copier.halt(home.store));
    assert.deepEqual(await home.copier.newest(home.store, 1), absent);
  });

  test('R7: a disk reaches only what it sent, and one that is gone is not stored as empty', async (t) => {
    const bucket = await newBucket();
    const [home, other] = [siteOf(t, bucket), siteOf(t, bucket)];
    assert.deepEqual(treeOf(await fetched(other, await finish(home))), [], 'a store that was never made is empty');
    home.write('a', 'one');
    const position = await finish(home);
    const reaches = (context: FileContext, at: number) =>
      context.copier.reaches(context.store, { stamp: 1, position: at });
    assert.deepEqual(await reaches(home.again(), position), seen(true));
    assert.deepEqual(await reaches(home, position + 1), seen(false));
    assert.deepEqual(await reaches(other, position), seen(false));
    fs.rmSync(home.directory, { recursive: true });
    assert.deepEqual(await reaches(home, position), seen(false));
    assert.match(reasonOf(await home.copier.finish(home.store, 1, AMPLE_MS)), /its directory is gone/);
  });

  test('what was set aside is told from its copy, and a damaged blob is never installed', async (t) => {
    const bucket = await newBucket();
    const [home, next] = [siteOf(t, bucket), siteOf(t, bucket)];
    home.write('a', 'one');
    const at = { stamp: 1, position: await finish(home) };
    const differs = () => home.copier.differs(home.store, at, home.directory);
    const [blob = ''] = home.uploads;
    await bucket.upload(blob, ReadableStream.from([Buffer.from('eno')]));
    assert.match(reasonOf(await next.copier.fetch(next.store, at)), /other bytes for a than its list says/);
    await bucket.remove([blob]);
    assert.deepEqual(await differs(), seen('the bucket lacks the bytes of a'));
    home.write('b', 'more');
    assert.deepEqual(await differs(), seen('b is not in the copy'));
    home.write('a', 'two');
    assert.deepEqual(await differs(), seen('a has other bytes'));
    for (const name of ['a', 'b']) fs.rmSync(join(home.directory, name));
    assert.deepEqual(await differs(), seen('a is only in the copy'));
  });

  test('a tree past a limit is refused by name, and no part of it is listed', async (t) => {
    const home = siteOf(t, await newBucket());
    home.write(`${'d/'.repeat(257)}file`, 'deep');
    assert.match(reasonOf(await home.copier.finish(home.store, 1, AMPLE_MS)), /more than 256 directories deep/);
    assert.deepEqual(home.uploads, []);
  });

  test('old lists go while new ones are written', async (t) => {
    const bucket = await newBucket();
    const removed = Promise.withResolvers<readonly string[]>();
    const remove: BlobBucket['remove'] = (keys) =>
      bucket.remove(keys).finally(() => keys.length > 0 && removed.resolve(keys));
    const home = siteOf(t, { ...bucket, remove });
    for (let position = 1; position <= 31; position++) {
      home.write('a', String(position));
      await finish(home);
    }
    home.write('a', 'last');
    await home.copier.send(home.store, 1, null);
    // One of the first 16 stays if an hour began meanwhile.
    assert.ok((await removed.promise).length >= 15);
    assert.deepEqual((await new Lists(bucket, home.store, 1).all()).slice(-16)[0]?.position, 17);
  });

  test('a list that is no tree is refused before anything is made', async (t) => {
    const bucket = await newBucket();
    const next = siteOf(t, bucket);
    const top = { kind: 'directory', path: '.', mode: 0o700 };
    const link = { kind: 'link', path: 'link', target: next.store.root };
    for (const odd of [[{ ...top, path: '../beside' }], [link, { ...top, path: 'link/below' }], [link, link]]) {
      const list = gzipSync(JSON.stringify({ schema: 'idunn.files/v1', untilMs: 0, entries: [top, ...odd] }));
      await bucket.upload('data/wiki/1/files/uploads/000000000001', ReadableStream.from([list]));
      assert.match(reasonOf(await next.copier.fetch(next.store, { stamp: 1, position: 1 })), /is no list of files/);
    }
    assert.deepEqual([fs.readdirSync(next.store.work), fs.readdirSync(next.store.root)], [[], []]);
  });

  test('a file that the program could not read keeps its last entry, and no release goes on without it', async (t) => {
    const bucket = await newBucket();
    const home = siteOf(t, bucket);
    home.write('a', 'one');
    const isRoot = process.getuid?.() === 0;
    if (isRoot) fs.chownSync(home.directory, 65_534, 65_534);
    const before = await new Lists(bucket, home.store, 1).read(await finish(home));
    home.write('a', 'two');
    if (isRoot) fs.linkSync(join(home.directory, 'a'), join(home.store.root, 'of root'));
    else fs.chmodSync(join(home.directory, 'a'), 0);
    assert.match(reasonOf(await home.copier.finish(home.store, 1, AMPLE_MS)), /a is a hard link|permission denied/);
    assert.deepEqual(await home.copier.newest(home.store, 1), seen({ position: 1, untilMs: before.untilMs }));
  });
});
