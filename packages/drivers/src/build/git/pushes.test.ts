import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { PUSHED_ORIGIN, PUSHED_REF } from '@idunn/config';
import { PACKS_LIMIT } from './pushes.ts';
import { bench, codeOf, never, valueOf } from './testing/bench.ts';
import { temporary } from './testing/repository.ts';

const PUSHED = { origin: PUSHED_ORIGIN, ref: PUSHED_REF, push: true };

async function pushBench(t: TestContext, format: 'sha1' | 'sha256' = 'sha1') {
  const pushes = await temporary(t);
  const made = await bench(t, format, { pushes });
  const { repository, source, first, resolve } = made;
  const packOf = (lines: readonly string[], words = ['--revs', '--thin'], from = repository.path): Buffer =>
    execFileSync('git', ['-C', from, 'pack-objects', '-q', '--stdout', ...words], { input: `${lines.join('\n')}\n` });
  const send = (commit: string, pack: Buffer, more = {}) =>
    source.push(
      { target: 'app', commit, minimumRevision: first, preview: false, limitBytes: 1e6, ...more },
      Readable.from([pack]),
      never(),
    );
  const push = async (commit: string, more = {}) => {
    const known = valueOf(await source.pushed('app', never()));
    return send(commit, packOf([commit, ...known.map((id) => `^${id}`)]), more);
  };
  const change = async (text: string) => {
    await repository.write('src/main.js', `${'// the same\n'.repeat(50)}${text}`);
    return repository.commit(text);
  };
  const head = async () => valueOf(await resolve(PUSHED)).facts.commit;
  const store = join(pushes, 'app');
  return { ...made, store, packOf, send, push, change, head, files: async () => (await readdir(store)).toSorted() };
}

for (const format of ['sha1', 'sha256'] as const) {
  test(`pushed commits are planned and staged, also after the cache is gone (${format})`, async (t) => {
    const { first, push, change, head, resolve, stage, cache, caches, paths, files } = await pushBench(t, format);
    assert.equal(codeOf(await resolve(PUSHED)), 'source-commit-missing');
    const second = await change('second');
    valueOf(await push(second));
    const third = await change('third');
    valueOf(await push(third, { preview: true }));
    assert.equal(await head(), second);
    valueOf(await push(third));
    assert.equal((await files()).length, 3, 'a push of nothing new keeps no pack');

    const newest = valueOf(await resolve(PUSHED));
    assert.deepEqual(valueOf(await resolve({ ...PUSHED, commit: third, selection: 'pinned-object' })), newest);
    await rm(cache, { recursive: true });
    valueOf(await stage(newest));
    assert.match(await readFile(join(paths.tree, 'src/main.js'), 'utf8'), /third$/);
    await rm(join(caches, 'app.pushed/objects.git/objects/pack'), { recursive: true });
    assert.equal(valueOf(await resolve({ ...PUSHED, commit: first })).facts.commit, first);
    assert.equal(codeOf(await resolve({ ...PUSHED, commit: await change('unpushed') })), 'source-commit-missing');
  });
}

test('beside an origin, a pushed commit is used only by its id, and only while pushes are allowed', async (t) => {
  const { repository, first, push, change, resolve } = await pushBench(t);
  await repository.git('switch', '--quiet', '-c', 'fix');
  const fix = await change('fix');
  valueOf(await push(fix));
  assert.equal(valueOf(await resolve({ push: true })).facts.commit, first);
  assert.equal(valueOf(await resolve({ push: true, commit: fix })).facts.origin, PUSHED_ORIGIN);
  assert.equal(codeOf(await resolve({ commit: fix })), 'source-commit-missing');
});

test('what is not a whole, admitted commit is refused, and nothing of it is kept', async (t) => {
  const { repository, first, packOf, send, push, change, head, files, source } = await pushBench(t);
  valueOf(await push(first));
  const kept = await files();
  const second = await change('second');
  const whole = packOf([second, `^${first}`]);
  const tree = await repository.git('rev-parse', 'HEAD^{tree}');
  assert.equal(codeOf(await send(second, Buffer.from('no pack'))), 'push-invalid');
  assert.equal(codeOf(await send(second, whole.subarray(0, -30))), 'push-invalid');
  assert.equal(codeOf(await send(tree, whole)), 'push-invalid');
  // The pack before this one had the missing tree and file: they must not count.
  assert.equal(codeOf(await send(second, packOf([second], []))), 'push-invalid');
  assert.equal(
    codeOf(await push(await repository.git('commit-tree', '-m', 'unrelated', tree))),
    'minimum-revision-unproven',
  );
  async function* broken(): AsyncGenerator<Buffer> {
    yield whole.subarray(0, 20);
    throw new Error('broke off');
  }
  const asked = { target: 'app', commit: second, minimumRevision: first, preview: false, limitBytes: 1e6 };
  await assert.rejects(source.push(asked, broken(), never()), /broke off/);
  assert.deepEqual(await files(), kept);
  assert.equal(await head(), first);
});

test('kept packs and those that arrive at once share one limit', async (t) => {
  const { first, packOf, send, change, head, files, source } = await pushBench(t);
  const second = await change('second');
  const [whole, more] = [packOf([first]), packOf([second, `^${first}`])];
  const limitBytes = whole.length + more.length;
  valueOf(await send(first, whole, { limitBytes }));
  const kept = await files();
  assert.equal(codeOf(await send(second, more, { limitBytes: limitBytes - 1 })), 'pushes-too-large');
  assert.deepEqual([await files(), await head()], [kept, first]);
  async function* slow(): AsyncGenerator<Buffer> {
    yield more.subarray(0, 1);
    assert.equal(codeOf(await send(second, more, { limitBytes })), 'pushes-too-large');
    valueOf(await send(second, more));
    yield more.subarray(1);
  }
  const asked = { target: 'app', commit: second, minimumRevision: first, preview: false, limitBytes };
  assert.equal(codeOf(await source.push(asked, slow(), never())), 'pushes-too-large');
});

test('a shallow clone is taken where earlier pushes hold the history that it lacks', async (t) => {
  const { root, repository, first, packOf, send, push, change, head } = await pushBench(t);
  valueOf(await push(first));
  const [second, third] = [await change('second'), await change('third')];
  await repository.git('clone', '--quiet', '--depth=1', `file://${repository.path}`, join(root, 'shallow'));
  const pack = packOf([third], ['--revs', '--thin'], join(root, 'shallow'));
  assert.match(JSON.stringify(await send(third, pack)), /source-shallow.*fetch-depth: 0/);
  valueOf(await push(second));
  valueOf(await send(third, pack));
  assert.equal(await head(), third);
});

test('I6: after a death at any step the old push or the new one holds, and the next leaves no orphan', async (t) => {
  const { root, first, push, change, head, files, store, caches } = await pushBench(t);
  const place = join(caches, 'app.pushed');
  const copy = (from: string, to: string) => execFileSync('cp', ['-aT', from, to]);
  valueOf(await push(first));
  await cp(store, join(root, 'before'), { recursive: true });
  const [old, mark] = [await files(), await readFile(join(place, 'holds'))];
  const second = await change('second');
  valueOf(await push(second));
  const pack = (await files()).find((name) => !old.includes(name)) ?? '';
  await cp(store, join(root, 'after'), { recursive: true });
  copy(place, join(root, 'unpacked'));
  const bytes = await readFile(join(store, pack));
  const steps: readonly (readonly [string, () => Promise<unknown>])[] = [
    [
      first,
      () => Promise.all([writeFile(join(store, pack), bytes.subarray(0, 9)), writeFile(join(place, 'holds'), mark)]),
    ],
    [first, () => writeFile(join(store, pack), bytes)],
    [first, () => rm(join(place, 'holds'))],
    [first, () => writeFile(join(store, 'index.json.next'), '{"sch')],
    [second, () => cp(join(root, 'after/index.json'), join(store, 'index.json'))],
  ];
  for (const [done, [holds]] of steps.entries()) {
    for (const path of [store, place]) await rm(path, { recursive: true });
    copy(join(root, 'before'), store);
    copy(join(root, 'unpacked'), place);
    for (const [, step] of steps.slice(0, done + 1)) await step();
    assert.equal(await head(), holds, `step ${done}`);
    valueOf(await push(second));
    assert.equal((await files()).length, 3, `step ${done}`);
  }
});

test('many packs become one that holds every pushed commit; a damaged one is named', async (t) => {
  const { repository, first, packOf, send, change, resolve, files, store, cache } = await pushBench(t);
  const dropped = await change('rewritten later');
  valueOf(await send(dropped, packOf([dropped])));
  await repository.git('reset', '--quiet', '--hard', first);
  for (let count = 0; count < PACKS_LIMIT; count++) {
    const commit = await change(`change ${count}`);
    valueOf(await send(commit, packOf([commit, `^${commit}~`])));
  }
  const packs = (await files()).filter((name) => name.endsWith('.pack'));
  assert.equal(packs.length, 1);
  await rm(cache, { recursive: true });
  valueOf(await resolve({ ...PUSHED, commit: dropped }));
  await rm(cache, { recursive: true });
  await writeFile(join(store, packs[0] ?? ''), 'rotten');
  assert.equal(codeOf(await resolve(PUSHED)), 'pushes-damaged');
});

test('a head from another machine is refused until its commit comes, and no older one stands in', async (t) => {
  const { first, push, change, head, resolve, source } = await pushBench(t);
  const live = await change('live');
  valueOf(await source.setPushedHead('app', live));
  assert.equal(codeOf(await resolve(PUSHED)), 'source-commit-missing');
  valueOf(await push(first, { preview: true }));
  assert.equal(codeOf(await resolve(PUSHED)), 'source-commit-missing');
  const packed = await source.packPushed({ target: 'app', commit: live, known: [] }, () => assert.fail(), never());
  assert.equal(codeOf(packed), 'source-commit-missing');
  valueOf(await push(live, { preview: true }));
  assert.equal(await head(), live);
});
