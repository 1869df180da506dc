import assert from 'node:assert/strict';
import { existsSync, statfsSync } from 'node:fs';
import { chmod, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { BuildChoices } from '@idunn/config';
import { systemClock } from '@idunn/kernel';
import { releaseDirectory, removeBuilds } from '@idunn/release';
import { temporary } from '../git/testing/repository.ts';
import { appRepository, bench, bindingText, key, never, refusalOf, silent, text, valueOf } from './testing/fleet.ts';

const TMPFS = 0x01_02_19_94;
const skip = (process.platform !== 'linux' || statfsSync(tmpdir()).type === TMPFS) && 'no stage is kept here';

const INSTALL =
  "fs.mkdirSync('modules/a', { recursive: true }); for (n = 200; n--;) fs.writeFileSync('modules/a/' + n, 'm' + n)";

const RECIPE = `
schema = "idunn.recipe/v1"
target = "app"
[runner.build]
programs = ["node"]
[[step]]
id = "install"
profile = "build"
argv = ["node", "-e", "${INSTALL}"]
cache = { inputs = ["NOTICE"], outputs = ["modules"] }
[[step]]
id = "build"
profile = "build"
argv = ["node", "build.cjs"]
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

/** Puts all that the step can see into the release. */
const LOOK = `
const fs = require('node:fs');
const seen = ['.', ...fs.readdirSync('.', { recursive: true }).sort()].map((path) => {
  const found = fs.lstatSync(path);
  const isLater = found.mtimeMs > fs.statSync('NOTICE').mtimeMs;
  const file = found.isFile() && [found.nlink, isLater, fs.readFileSync(path, 'utf8')];
  return [path, found.mode, found.uid, found.gid, file];
});
fs.writeFileSync('seen', JSON.stringify([seen, fs.readdirSync(process.env.HOME)]));
`;

const MEDDLE = `
const fs = require('node:fs');
for (const top of ['lib', 'modules/a']) {
  const { atime, mtimeMs } = fs.statSync(top + '/10');
  fs.writeFileSync(top + '/10', fs.readFileSync(top + '/10', 'utf8').toUpperCase());
  fs.utimesSync(top + '/10', atime, mtimeMs / 1000);
  fs.chmodSync(top + '/11', 0o777);
  fs.linkSync(top + '/12', top + '/twin');
  fs.renameSync(top + '/13', top + '/14');
  fs.mkdirSync(top + '/13');
  fs.rmSync(top + '/15');
  fs.symlinkSync('16', top + '/15');
  fs.writeFileSync(top + '/extra', 'extra');
  fs.chmodSync(top, 0o2555);
}
fs.renameSync('docs', 'elsewhere');
fs.symlinkSync('elsewhere', 'docs');
fs.writeFileSync(process.env.HOME + '/left', '');
`;

async function app(context: TestContext) {
  const { repository, first } = await appRepository(join(await temporary(context), 'origin'));
  await repository.write('deployment/idunn/recipe.toml', RECIPE);
  await repository.write('docs/page', 'page');
  // Idunn keeps no file of the clock's last ticks, and a fast machine stages a few hundred within those.
  for (let n = 0; n < 2_000; n++) await repository.write(`lib/${n}`, `file ${n}`);
  const machine = async () => {
    const { release, fleet, calls } = await bench(context, { bindings: { app: bindingText(repository.path, first) } });
    const { cache, releases } = fleet.directories;
    const kept = join(cache, 'kept-stages/app/tree');
    const plan = async (choices: BuildChoices = {}) =>
      valueOf(await release.plan({ target: 'app', choices }, never())).plan;
    const build = async (choices?: BuildChoices, meanwhile?: (tree: string) => Promise<void>) => {
      const planned = await plan(choices);
      valueOf(await release.materialize(planned, never(), silent));
      await meanwhile?.(join(cache, 'stages', String(await readdir(join(cache, 'stages'))), 'tree'));
      const sealed = valueOf(await release.seal(planned, never(), silent));
      valueOf(await release.check(sealed.release, 'leave', never()));
      const read = (path: string) => text(join(releaseDirectory(releases, sealed.release), 'app', path));
      return { digest: sealed.artifacts[0]?.digest, read };
    };
    /** A new file may get a freed inode, but has a later time of birth. */
    const keptFiles = async (top: string): Promise<ReadonlySet<string>> => {
      const found = await Promise.all((await readdir(join(kept, top))).map((name) => stat(join(kept, top, name))));
      return new Set(found.map(({ ino, birthtimeMs }) => `${ino} ${birthtimeMs}`));
    };
    return { release, fleet, calls, kept, plan, build, keptFiles };
  };
  let commits = 0;
  const commit = async (step: string): Promise<void> => {
    await repository.write('build.cjs', `${step}// ${commits++}`);
    await repository.commit('more');
  };
  return { repository, commit, machine, ...(await machine()) };
}

test('I2: whatever a step did, the next build sees and seals what a fresh stage gives', { skip }, async (t) => {
  const { repository, commit, machine, build, kept, keptFiles, calls } = await app(t);
  await commit(MEDDLE);
  const meddled = await build();
  const changed = await Promise.all(['lib/10', 'modules/a/10', 'lib/14'].map(meddled.read));
  assert.deepEqual(changed, ['FILE 10', 'M10', 'file 13']);
  assert.equal(existsSync(join(kept, 'lib/extra')), false);
  const before = [await keptFiles('lib'), await keptFiles('modules/a')];
  await rm(join(repository.path, 'lib/20'));
  await chmod(join(repository.path, 'lib/21'), 0o755);
  await repository.write('lib/22', 'FILE 22');
  await commit(LOOK);
  const [moved, fresh] = [await build(), await (await machine()).build()];
  assert.deepEqual(JSON.parse(await moved.read('seen')), JSON.parse(await fresh.read('seen')));
  assert.deepEqual([moved.digest, calls.stage], [fresh.digest, 2]);
  const after = [await keptFiles('lib'), await keptFiles('modules/a')];
  for (const [at, files] of after.entries()) assert.ok([...files].some((file) => before[at]?.has(file)));
});

test('I2: a file that changes while it is kept or staged reaches no step', { skip }, async (t) => {
  const { commit, build, kept } = await app(t);
  const overwrite = async (tree: string): Promise<void> => {
    for (const top of ['lib', 'modules/a'].filter((one) => existsSync(join(tree, one)))) {
      for (const name of await readdir(join(tree, top))) await writeFile(join(tree, top, name), 'wrong');
    }
  };
  await commit(LOOK);
  await build();
  await commit(LOOK);
  await overwrite(kept);
  assert.doesNotMatch(await (await build()).read('seen'), /"wrong"/);
  await commit(LOOK);
  assert.doesNotMatch(await (await build({}, overwrite)).read('seen'), /"wrong"/);
});

test('the removal of a target deletes its kept files', { skip }, async (t) => {
  const { fleet, commit, build, kept } = await app(t);
  await commit('');
  await build();
  assert.ok(existsSync(kept));
  const rest = { recorded: new Set([]), inputs: [], runner: { endAll: async () => undefined }, clock: systemClock() };
  await removeBuilds({ ...rest, target: 'app', directories: fleet.directories, keyId: key.keyId });
  assert.equal(existsSync(kept), false);
});

test('a build without the cache takes no kept file, and a failed build keeps none', { skip }, async (t) => {
  const { release, commit, plan, build, kept, keptFiles } = await app(t);
  await commit('');
  await build();
  const before = await keptFiles('lib');
  await build({ clearCache: 'now' });
  assert.ok([...(await keptFiles('lib'))].every((file) => !before.has(file)));
  await commit('process.exit(1)');
  assert.equal(refusalOf(await release.seal(await plan(), never(), silent)).code, 'step-failed');
  assert.equal(existsSync(kept), false);
});
