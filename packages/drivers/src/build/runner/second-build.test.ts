import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { BuildChoices } from '@idunn/config';
import { releaseDirectory } from '@idunn/release';
import { temporary } from '../git/testing/repository.ts';
import { appRepository, bench, bindingText, never, text, valueOf } from './testing/fleet.ts';

const RECIPE_PATH = 'deployment/idunn/recipe.toml';
const RECIPE = `
schema = "idunn.recipe/v1"
target = "app"
runner.build.programs = ["node"]
step = [{ id = "build", profile = "build", argv = ["node", "build.cjs"] }]
artifact = [{ id = "app", path = ".", kind = "directory" }]
service = { artifact = "app", path = "server.js", interpreter = "node" }
health = { kind = "idunn" }
`;
const BUILD = `const fs = require('node:fs'); fs.writeFileSync('run', crypto.randomUUID());`;

async function app(context: TestContext, script = '', own = RECIPE) {
  const work = await temporary(context);
  const { repository, first } = await appRepository(join(work, 'origin'));
  await repository.write('build.cjs', BUILD + script);
  const { release, fleet } = await bench(context, { bindings: { app: bindingText(repository.path, first) } });
  let commits = 0;
  async function build(files: Readonly<Record<string, string>> = {}, choices: BuildChoices = {}) {
    const recipe = `${own}# ${commits++}\n`;
    for (const [path, content] of Object.entries({ [RECIPE_PATH]: recipe, ...files })) {
      await repository.write(path, content);
    }
    await repository.commit('more');
    const { plan } = valueOf(await release.plan({ target: 'app', choices }, never()));
    const notes: string[] = [];
    const sealed = valueOf(await release.seal(plan, never(), (note) => notes.push(note.text)));
    const directory = releaseDirectory(fleet.directories.releases, sealed.release);
    const read = (path: string) => text(join(directory, 'app', path));
    assert.equal(await read(RECIPE_PATH), recipe);
    // As after a deployment that failed.
    for (const keep of [[sealed.release], []]) await release.collect(keep);
    return { directory, notes, read, run: await read('run') };
  }
  return { build, release, work };
}

test('a build that never went live serves a commit that changes only the recipe', async (t) => {
  const { build, release } = await app(t);
  const [first, second] = [await build(), await build()];
  assert.equal(second.run, first.run);
  assert.ok(second.notes.some((note) => note.startsWith('reused the build')));
  const { payload } = JSON.parse(await text(join(second.directory, 'provenance.json')));
  assert.match(Buffer.from(payload, 'base64').toString(), /carried build/);
  assert.ok(!existsSync(first.directory), 'only the last build is kept');

  const [changed, cleared] = [await build({ 'server.js': '' }), await build({}, { clearCache: 'tx-1' })];
  assert.equal(new Set([first.run, changed.run, cleared.run]).size, 3);
  await release.freeCaches();
  await release.collect([]);
  assert.ok(!existsSync(cleared.directory));
});

for (const [how, script] of Object.entries({
  'names the variable': `fs.writeFileSync('id', zlib.gzipSync(process.env.SOURCE_COMMIT));`,
  'leaves the id': `fs.writeFileSync('id', process.env['IDUNN' + '_COMMIT'].slice(0, 7));`,
})) {
  test(`a build that ${how} is made anew for another commit`, async (t) => {
    const { build } = await app(t, `const zlib = require('node:zlib'); ${script}`);
    assert.notEqual((await build()).run, (await build()).run);
  });
}

test('of a step’s home, only the caches reach the next build', async (t) => {
  const { build, release } = await app(
    t,
    `const { HOME } = process.env;
    fs.writeFileSync('saw', fs.readdirSync(HOME).join());
    fs.mkdirSync(HOME + '/.npm', { recursive: true });
    fs.writeFileSync(HOME + '/.npmrc', 'token');`,
  );
  const saw = async (server: string, choices = {}) => (await build({ 'server.js': server }, choices)).read('saw');
  assert.deepEqual([await saw('1'), await saw('2'), await saw('3', { clearCache: 'tx-1' })], ['', '.npm', '']);
  await release.freeCaches();
  assert.equal(await saw('4', { clearCache: 'tx-1' }), '');
});

test('I11: a link in the home moves nothing from elsewhere', async (t) => {
  const { build, work } = await app(t, `fs.symlinkSync(fs.readFileSync('aim', 'utf8'), process.env.HOME + '/.m2');`);
  await mkdir(join(work, 'other/repository'), { recursive: true });
  await writeFile(join(work, 'other/repository/file'), '');
  await build({ aim: join(work, 'other') });
  assert.deepEqual(await readdir(join(work, 'other/repository')), ['file']);
});

test('a step finds its cache directories again, and no release has them', async (t) => {
  const { build } = await app(
    t,
    `fs.mkdirSync('out/cache', { recursive: true });
    fs.appendFileSync('out/cache/runs', 'x');
    fs.copyFileSync('out/cache/runs', 'out/seen');`,
    RECIPE.replace('"build.cjs"]', '$&, cache_directories = ["out/cache", "out/cahce"]'),
  );
  await build({ 'server.js': '// 1' });
  const second = await build({ 'server.js': '// 2' });
  assert.equal(await second.read('out/seen'), 'xx');
  assert.deepEqual(second.notes.join().match(/did not create \S+/g), ['did not create out/cahce']);
  assert.ok(!existsSync(join(second.directory, 'app/out/cache')));
  assert.equal(await (await build({ 'server.js': '// 3' }, { clearCache: 'tx-1' })).read('out/seen'), 'x');
  const committed = await build({ 'out/cache/runs': 'own' }, { clearCache: 'tx-1' });
  assert.equal(await committed.read('out/cache/runs'), 'ownx', 'a directory of the source stays in the release');
  assert.match(committed.notes.join(), /out\/cache of cache_directories is not kept/);
});
