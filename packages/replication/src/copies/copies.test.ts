import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { given, until } from '@idunn/kernel/testing';
import { type CopyingMachine, markOf } from './testing/machine.ts';
import { add, failOver, finish, needs, region, rowsOf, serve, take } from './testing/region.ts';

const asideOf = ({ options }: CopyingMachine): readonly { state: string; path: string }[] =>
  readdirSync(join(options.directory, 'aside'))
    .filter((name) => name.endsWith('.json'))
    .map((name) => JSON.parse(readFileSync(join(options.directory, 'aside', name), 'utf8')));

test('a service moves there and back, and only its first home uploads a full copy', needs, async (t) => {
  const uploaded: string[] = [];
  const { a, b } = await region(t, {}, (bucket) => ({
    ...bucket,
    upload: (key, ...rest) => (uploaded.push(key), bucket.upload(key, ...rest)),
  }));
  await serve(a);
  for (const [stamp, from, to] of [
    [1, a, b],
    [2, b, a],
  ] as const) {
    given(await to.copies.follow('shop', stamp, 'close'));
    await until('the copy is current', () => to.copies.following('shop')?.state === 'current');
    add(from.database, stamp + 1);
    const copy = await finish(from, stamp);
    assert.equal(from.copies.sending('shop'), null);
    const installed = given(await to.copies.install('shop', take(copy, 'end')));
    assert.deepEqual([installed.mark, installed.fetched], [markOf(stamp + 1), true]);
    given(await to.copies.send('shop', stamp + 1, copy));
    given(await from.copies.setAside('shop', copy));
    assert.equal((await from.copies.mark('shop')).kind, 'absent');
    await until('the old data is proven', () => asideOf(from)[0]?.state === 'equal');
    await to.copied();
  }
  assert.deepEqual(await failOver(b, 3), [1, 2, 3]);
  assert.equal(uploaded.filter((key) => key.includes('/000000000000-')).length, 1);
  assert.deepEqual([...a.alarms, ...b.alarms, ...a.copies.kept(), ...b.copies.kept()], []);
});

test('a taker gets exactly the named position, though its follower has seen later ones', needs, async (t) => {
  const { a, b } = await region(t);
  await serve(a);
  const named = given(await b.copies.newest('shop', 1));
  add(a.database, 2);
  await a.copied();
  given(await b.copies.follow('shop', 1, 'warm'));
  await until('the copy is current', () => b.copies.following('shop')?.state === 'current');
  await b.restart();
  const unreleased = await b.copies.install('shop', take(named, 'end'));
  assert.equal(unreleased.ok || unreleased.refusal.code, 'copy-incomplete');
  assert.equal(existsSync(b.database), false);
  given(await b.copies.install('shop', take(named)));
  assert.deepEqual(rowsOf(b.database), [1]);
  assert.deepEqual(
    [
      given(await a.copies.reaches('shop', named)),
      given(await a.copies.reaches('shop', { ...named, positions: { main: 99 } })),
    ],
    [true, false],
  );
});

test('a new path shows nothing until it holds the whole source', needs, async (t) => {
  let copiesLeft = 1;
  const { a, b } = await region(t, {}, (bucket) => ({
    ...bucket,
    copy: (from, to) => (copiesLeft-- > 0 ? bucket.copy(from, to) : Promise.reject(new Error('it is away'))),
  }));
  await serve(a);
  const copy = await finish(a);
  given(await b.copies.install('shop', take(copy, 'end')));
  given(await b.copies.send('shop', 2, copy));
  await until('it is said', () => b.copies.sending('shop')?.problem === 'main: it is away');
  assert.deepEqual([b.copies.sending('shop')?.whole, (await a.copies.newest('shop', 2)).kind], [false, 'absent']);
  copiesLeft = Number.POSITIVE_INFINITY;
  await b.copied();
  assert.deepEqual(await failOver(a, 2), [1]);
});

test('a new path is begun once the program serves, and at once for a flush', needs, async (t) => {
  let [asked, copies] = [0, 0];
  const isArriving = () => ++asked > 0;
  const { a, b } = await region(t, { isArriving }, (bucket) => ({
    ...bucket,
    copy: (from, to) => (copies++, bucket.copy(from, to)),
  }));
  await serve(a);
  const copy = await finish(a);
  given(await b.copies.install('shop', take(copy, 'end')));
  given(await b.copies.send('shop', 2, copy));
  await until('it has asked again', () => asked > 1);
  assert.equal(copies, 0);
  await finish(b, 2);
  assert.deepEqual(await failOver(a, 2), [1]);
});

test('a home that cannot flush is refused in time, goes on, and later takes its own data again', needs, async (t) => {
  let isAway = false;
  const { a, b, fulls } = await region(t, {}, (bucket) => ({
    ...bucket,
    upload: (...words) => (isAway ? Promise.reject(new Error('it is away')) : bucket.upload(...words)),
  }));
  await serve(a);
  isAway = true;
  const refused = await a.copies.finish('shop', markOf(1, 'first'), 200);
  assert.equal(refused.ok || refused.refusal.code, 'copy-unfinished');
  isAway = false;
  given(await a.copies.send('shop', 1, null));
  add(a.database, 2);
  const copy = await finish(a);
  assert.equal(given(await a.copies.install('shop', take(copy, 'end'))).fetched, false);
  given(await a.copies.send('shop', 2, copy));
  await a.copied();
  assert.deepEqual(await failOver(b, 2), [1, 2]);
  assert.match((await fulls(2)).map(({ key }) => key).join(), /^[^,]*-000000000001-\d+$/);
});

test(
  'data that is not the source is kept until it is dismissed, and so is released data that differs',
  needs,
  async (t) => {
    const { a, b } = await region(t);
    await serve(a);
    const copy = await finish(a);
    add(b.database, 7);
    given(await b.copies.install('shop', take(copy, 'end')));
    await b.restart();
    const [kept] = b.copies.kept();
    assert.deepEqual(rowsOf(join(kept?.path ?? '', 'shop.db')), [7]);
    given(await b.copies.dismiss('shop'));
    assert.deepEqual([b.copies.kept(), existsSync(kept?.path ?? '')], [[], false]);
    add(a.database, 2);
    given(await a.copies.setAside('shop', copy));
    await until('it is said', () => a.alarms.length > 0);
    assert.deepEqual([a.alarms[0]?.code, a.copies.kept().length], ['copy-differs', 1]);
  },
);

test(
  'files and two databases, one of them among the files, travel together; no store is no obstacle',
  needs,
  async (t) => {
    const stores = [
      { id: 'main', kind: 'sqlite', path: 'shop.db' },
      { id: 'index', kind: 'sqlite', path: 'media/index.db' },
      { id: 'media', kind: 'files', path: 'media' },
    ] as const;
    const { a, b } = await region(t, { stores });
    mkdirSync(join(a.root, 'media'));
    add(join(a.root, 'media/index.db'), 3);
    await serve(a);
    writeFileSync(join(a.root, 'media/photo'), 'bytes');
    const copy = await finish(a);
    given(await b.copies.install('shop', take(copy, 'end')));
    assert.deepEqual(
      [rowsOf(join(b.root, 'media/index.db')), readFileSync(join(b.root, 'media/photo'), 'utf8')],
      [[3], 'bytes'],
    );
    given(await a.copies.setAside('shop', copy));
    await until('the old data is proven', () => asideOf(a)[0]?.state !== 'unproven');
    assert.deepEqual([a.alarms, readdirSync(a.root)], [[], []]);

    const bare = await region(t, { stores: [] });
    given(await bare.b.copies.install('shop', take(await finish(bare.a), 'end')));
    given(await bare.b.copies.send('shop', 2, null));
    assert.deepEqual(
      [given(await bare.b.copies.mark('shop')), bare.b.copies.sending('shop')?.whole],
      [markOf(2), true],
    );
  },
);

test('files that are copied at intervals are not late, and catch up before a release', needs, async (t) => {
  const { a } = await region(t, { stores: [{ id: 'uploads', kind: 'files', path: 'uploads' }] });
  given(await a.copies.send('shop', 1, null));
  await until('the next copy is planned', () => (a.copies.sending('shop')?.dueMs ?? 0) > Date.now() + 600_000);
  mkdirSync(join(a.root, 'uploads'));
  writeFileSync(join(a.root, 'uploads/photo'), 'new');
  a.copies.hasten?.('shop');
  await until('the file is stored', () => a.copies.sending('shop')?.positions['uploads'] === 2);
});
