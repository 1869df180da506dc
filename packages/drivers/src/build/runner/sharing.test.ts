import assert from 'node:assert/strict';
import { chmod, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { zstdDecompressSync } from 'node:zlib';
import type { SealedRelease } from '@idunn/config';
import { canonicalJson, digestBytes, digestJson } from '@idunn/kernel';
import { isIntactRecord, releaseDirectory, sealedProgram } from '@idunn/release';
import { temporary } from '../git/testing/repository.ts';
import { appRepository, bench, bindingText, never, refusalOf, silent, text, valueOf } from './testing/fleet.ts';

const recipeWith = (steps: string): string => `
schema = "idunn.recipe/v1"
target = "app"
${steps === '' ? '' : '[runner.build]\nprograms = ["node"]'}
${steps}
[[artifact]]
id = "app"
path = "."
kind = "directory"
[service]
artifact = "app"
path = "server.js"
interpreter = "node"
[health]
kind = "idunn"
`;

const install = (files: number): string => `
[[step]]
id = "install"
profile = "build"
argv = ["node", "-e", "fs.mkdirSync('modules'); for (n = ${files}; n--;) fs.writeFileSync('modules/' + n, 'same')"]
cache = { inputs = ["NOTICE"], outputs = ["modules"] }
`;

const MEDDLE = `
[[step]]
id = "meddle"
profile = "build"
argv = ["node", "-e", "for (const f of ['modules/0', 'lib/0']) fs.appendFileSync(f, process.env.IDUNN_COMMIT)"]
`;

const IS_ROOT = process.getuid?.() === 0;
/** Every Debian has this account. */
const OWN_USER = IS_ROOT ? '[workload]\nuser = "irc"' : '';

/** A repository with enough files to be shared. */
async function app(context: TestContext, steps = '', workload = OWN_USER) {
  const { repository, first } = await appRepository(join(await temporary(context), 'origin'));
  await repository.write('deployment/idunn/recipe.toml', recipeWith(steps));
  for (let n = 0; n < 260; n++) await repository.write(`lib/${n}`, `file ${n}`);
  await repository.write('lib/data.db', 'rows');
  const bindings = { app: bindingText(repository.path, first, workload) };
  const { release, fleet, calls } = await bench(context, { bindings });
  const { cache, releases } = fleet.directories;
  let commits = 0;
  const build = async () => {
    await repository.write('server.js', `// ${commits++}`);
    await repository.commit('more');
    const { plan } = valueOf(await release.plan({ target: 'app' }, never()));
    valueOf(await release.materialize(plan, never(), silent));
    const [stage = ''] = await readdir(join(cache, 'stages'));
    const staged = await readdir(join(cache, 'stages', stage, 'tree'), { recursive: true });
    const sealed = valueOf(await release.seal(plan, never(), silent));
    const root = releaseDirectory(releases, sealed.release);
    return { plan, sealed, staged, root, file: (path: string): string => join(root, 'app', path) };
  };
  const check = ({ sealed }: { readonly sealed: SealedRelease }) => release.check(sealed.release, 'leave', never());
  return { repository, release, calls, cache, build, check };
}

const links = async (path: string): Promise<number> => (await stat(path)).nlink;

/** As the file's owner can, leaving its size, mode and modification time. */
async function overwrite(path: string, content: string): Promise<void> {
  const { atimeMs, mtimeMs } = await stat(path);
  await chmod(path, 0o644);
  await writeFile(path, content);
  await chmod(path, 0o444);
  await utimes(path, atimeMs / 1_000, mtimeMs / 1_000);
}

test('an unchanged file is neither staged nor stored again, and is freed with its last release', async (t) => {
  const { repository, release, calls, build, check } = await app(t);
  const one = await build();
  await rename(join(repository.path, 'lib/1'), join(repository.path, 'moved'));
  await chmod(join(repository.path, 'lib/2'), 0o755);
  await repository.write('twin', 'file 3');
  const two = await build();
  assert.deepEqual([two.staged, calls.stage], [['server.js'], 2]);
  const paths = ['lib/0', 'moved', 'lib/2', 'twin', 'lib/data.db', 'server.js'];
  assert.deepEqual(await Promise.all(paths.map((path) => links(two.file(path)))), [2, 2, 1, 1, 1, 1]);
  assert.equal((await stat(one.file('lib/2'))).mode & 0o777, 0o444);
  for (const built of [one, two]) valueOf(await check(built));
  await release.collect([two.sealed.release]);
  assert.equal(await links(two.file('lib/0')), 1);
  valueOf(await check(two));
});

test('a file that replaces another one is newer than it, so that no client keeps the old one', async (t) => {
  const { repository, build } = await app(t);
  const one = await build();
  await rename(join(repository.path, 'lib/1'), join(repository.path, 'lib/9'));
  const two = await build();
  assert.equal(await text(two.file('lib/9')), 'file 1');
  assert.ok((await stat(two.file('lib/9'))).mtimeMs > (await stat(one.file('lib/9'))).mtimeMs);
  assert.equal(await links(two.file('lib/9')), 1);
});

test('I2: damage to a shared file is found in each release, reaches no later one, and is repaired', async (t) => {
  const { release, build, check } = await app(t);
  const [one, two] = [await build(), await build()];
  await overwrite(two.file('lib/5'), 'FILE 5');
  const three = await build();
  assert.equal(await text(three.file('lib/5')), 'file 5');
  assert.deepEqual([await links(three.file('lib/5')), await links(three.file('lib/6'))], [1, 3]);
  valueOf(await check(three));
  for (const built of [one, two]) assert.match(refusalOf(await check(built)).reason, /app\/lib\/5 differs/);
  const retained = { plan: one.plan, release: one.sealed.release };
  assert.match(refusalOf(await release.plan({ target: 'app', retained }, never())).remedy, /Build its commit again/);
  assert.equal(valueOf(await release.seal(one.plan, never(), silent)).release, one.sealed.release);
  valueOf(await check(one));
  assert.equal(await text(one.file('lib/5')), 'file 5');
});

test('I7: a program that runs as root damages only its own release', { skip: !IS_ROOT && 'needs root' }, async (t) => {
  const { calls, build, check } = await app(t, '', '');
  const [one, two, three] = [await build(), await build(), await build()];
  await writeFile(two.file('lib/5'), 'a cache');
  assert.match(refusalOf(await check(two)).reason, /app\/lib\/5 differs/);
  for (const built of [one, three]) valueOf(await check(built));
  assert.equal(calls.stage, 3);
});

test('I2: the deletion of one release does not hide damage in another', async (t) => {
  const { release, build, check } = await app(t);
  await build();
  const two = await build();
  await overwrite(two.file('lib/5'), 'FILE 5');
  await release.collect([two.sealed.release]);
  assert.match(refusalOf(await check(two)).reason, /app\/lib\/5 differs/);
});

test('a torn cache only costs time', async (t) => {
  const { cache, build, check } = await app(t);
  await build();
  for (const name of await readdir(join(cache, 'fingerprints'))) {
    const file = join(cache, 'fingerprints', name);
    await writeFile(file, (await readFile(file)).subarray(0, 1_000));
  }
  const two = await build();
  assert.ok(two.staged.includes('lib/0'));
  valueOf(await check(two));
});

test('a step that writes to its tree changes no release', async (t) => {
  const { build, check } = await app(t, install(2) + MEDDLE);
  const [one, two] = [await build(), await build()];
  for (const built of [one, two]) {
    valueOf(await check(built));
    assert.equal(await text(built.file('modules/0')), `same${built.sealed.revision}`);
  }
  assert.equal(await links(two.file('modules/1')), 2);
});

test('I2: a long list of files lies beside the record, and is sealed by its digest', async (t) => {
  const { release, calls, build, check } = await app(t, install(1_800));
  await build();
  const two = await build();
  assert.deepEqual([calls.run, calls.stage, await links(two.file('modules/7'))], [1, 2, 2]);
  assert.deepEqual(
    two.sealed.artifacts[0]?.files.map(({ path }) => path),
    ['server.js'],
  );
  valueOf(sealedProgram(two.plan, two.sealed.artifacts));
  const whole = valueOf(await release.installed(two.sealed.release));
  const { digest, kind, files } = whole.artifacts[0] ?? assert.fail();
  assert.deepEqual([files.length, digestJson({ kind, files })], [two.sealed.longLists?.[0]?.files, digest]);
  const cut = { ...whole, artifacts: [{ id: 'app', digest, kind, files: files.slice(1) }] };
  assert.deepEqual([two.sealed, whole, cut].map(isIntactRecord), [true, true, false]);
  const list = join(two.root, 'app.files.json.zst');
  assert.equal(digestBytes(zstdDecompressSync(await readFile(list))), digestBytes(canonicalJson({ kind, files })));
  await chmod(two.root, 0o755);
  await rm(list);
  assert.match(refusalOf(await check(two)).reason, /list of files differs/);
});
