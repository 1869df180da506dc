// What a region relies on, for every copier.
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { refusal, refused } from '@idunn/kernel';
import { given, until } from '@idunn/kernel/testing';
import type { BlobBucket } from '@idunn/region';
import { type CopyingMachine, type MachineOptions, markOf } from './testing/machine.ts';
import { add, finish, needs, region, rowsOf, take } from './testing/region.ts';

const inDatabase = {
  write: ({ database }: CopyingMachine, n: number) => add(database, n),
  read: ({ database }: CopyingMachine) => rowsOf(database),
};
const inFiles = {
  write({ root }: CopyingMachine, n: number) {
    mkdirSync(join(root, 'data'), { recursive: true });
    appendFileSync(join(root, 'data/rows'), `${n},`);
  },
  read: ({ root }: CopyingMachine) => readFileSync(join(root, 'data/rows'), 'utf8').split(',').slice(0, -1).map(Number),
};
const stores = [{ id: 'data', kind: 'files', path: 'data' }] as const;
const COPIERS: Record<string, typeof inDatabase & { options: MachineOptions }> = {
  databases: { ...inDatabase, options: {} },
  files: { ...inFiles, options: { stores } },
  blocks: { ...inFiles, options: { stores, isExact: true } },
};

/** A bucket whose uploads can fail, before or after they have landed. */
function unreliable() {
  const state = { fails: 'never' as 'never' | 'before' | 'after', uploads: [] as string[] };
  const wrap = (bucket: BlobBucket): BlobBucket => ({
    ...bucket,
    async upload(key, ...rest) {
      const { fails } = state;
      state.uploads.push(key);
      const stored = fails === 'before' ? null : await bucket.upload(key, ...rest);
      return stored !== null && fails === 'never' ? stored : refused(refusal('bucket-unreachable', 'It is away.'));
    },
  });
  return { state, wrap };
}

for (const [name, { write, read, options }] of Object.entries(COPIERS)) {
  const flush = async ({ copies }: CopyingMachine) => given(await copies.flush('shop', 60_000));
  async function serve(machine: CopyingMachine) {
    write(machine, 1);
    given(await machine.copies.writeMark('shop', markOf(1)));
    given(await machine.copies.send('shop', 1, null));
    return flush(machine);
  }

  describe(`the copier of ${name}`, needs, () => {
    test('a release has every write, there and back', async (t) => {
      const { a, b } = await region(t, options);
      await serve(a);
      write(a, 2);
      const first = await finish(a);
      given(await b.copies.install('shop', take(first, 'end')));
      given(await b.copies.send('shop', 2, first));
      write(b, 3);
      given(await a.copies.setAside('shop', first));
      given(await a.copies.install('shop', take(await finish(b, 2), 'end')));
      assert.deepEqual(read(a), [1, 2, 3]);
    });

    test('R5, R10: a taker gets exactly the named copy, though it has followed later ones', async (t) => {
      const { a, b } = await region(t, options);
      const pinned = await serve(a);
      write(a, 2);
      await flush(a);
      given(await b.copies.follow('shop', 1, 'close'));
      await until('the follower is current', () => b.copies.following('shop')?.state === 'current');
      given(await b.copies.install('shop', take(pinned)));
      assert.deepEqual(read(b), [1]);
    });

    test('a new stamp is never less than its source', async (t) => {
      const { a, b } = await region(t, options);
      await serve(a);
      const source = await finish(a);
      given(await b.copies.install('shop', take(source, 'end')));
      given(await b.copies.send('shop', 2, source));
      await until('the new stamp has a copy', () => b.copies.sending('shop')?.whole === true);
      given(await a.copies.install('shop', take(given(await a.copies.newest('shop', 2)))));
      assert.deepEqual(read(a), [1]);
    });

    for (const fails of ['before', 'after'] as const)
      test(`uploads that fail ${fails} they land lose nothing, also when the daemon dies`, async (t) => {
        const { state, wrap } = unreliable();
        const { a, b } = await region(t, options, wrap);
        await serve(a);
        state.fails = fails;
        write(a, 2);
        // A copier may find out that its upload has landed.
        assert.ok(!(await a.copies.flush('shop', 3_000)).ok || fails === 'after');
        await a.restart(() => write(a, 3));
        state.fails = 'never';
        given(await a.copies.send('shop', 1, null));
        await a.copied();
        given(await b.copies.install('shop', take(given(await b.copies.newest('shop', 1)))));
        assert.deepEqual(read(b), [1, 2, 3]);
      });

    test('R3: nothing is uploaded after a release', async (t) => {
      const { state, wrap } = unreliable();
      const { a } = await region(t, options, wrap);
      await serve(a);
      await finish(a);
      state.uploads.length = 0;
      write(a, 2);
      assert.equal((await a.copies.flush('shop', 1_000)).ok, false);
      await a.copies.end(1_000);
      assert.deepEqual(state.uploads, []);
    });

    test('R7: a disk reaches what it has sent, and not once its data is gone', async (t) => {
      const { a, b } = await region(t, options);
      await serve(a);
      const copy = await finish(a);
      await a.restart();
      assert.equal(given(await a.copies.reaches('shop', copy)), true);
      write(b, 1);
      assert.equal(given(await b.copies.reaches('shop', copy)), false);
      await a.restart(() => {
        for (const path of ['data', 'shop.db', 'shop.db-wal'])
          rmSync(join(a.root, path), { recursive: true, force: true });
      });
      assert.equal(given(await a.copies.reaches('shop', copy)), false);
    });

    test('R8: data that differs from its released copy is kept, with an alarm', async (t) => {
      const { a } = await region(t, options);
      await serve(a);
      const released = await finish(a);
      write(a, 2);
      given(await a.copies.setAside('shop', released));
      await until('the difference is found', () => a.alarms.length > 0);
      assert.deepEqual([a.alarms[0]?.code, a.copies.kept().length], ['copy-differs', 1]);
    });
  });
}
