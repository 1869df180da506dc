import assert from 'node:assert/strict';
import { mkdir, readdir, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { BuildChoices } from '@idunn/config';
import { systemClock } from '@idunn/kernel';
import { releaseDirectory, removeBuilds } from '@idunn/release';
import { temporary } from '../git/testing/repository.ts';
import { appRepository, bench, bindingText, key, never, refusalOf, text, valueOf } from './testing/fleet.ts';

const RECIPE = `
schema = "idunn.recipe/v1"
target = "app"
[runner.build]
programs = ["node"]
[[step]]
id = "install"
profile = "build"
argv = ["node", "install.cjs"]
cache = { inputs = ["install.cjs", "pins/lock", "absent"], outputs = ["modules"] }
[[step]]
id = "meddle"
profile = "build"
argv = ["node", "-e", "fs.appendFileSync('modules/lock', '+'); fs.writeFileSync('modules/empty/later', '')"]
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

/** Every run leaves another `run`. */
const INSTALL = `
const fs = require('node:fs');
fs.mkdirSync('modules/empty', { recursive: true });
fs.writeFileSync('modules/run', crypto.randomUUID());
fs.writeFileSync('modules/saw', fs.readdirSync('.').join());
fs.copyFileSync('pins/lock', 'modules/lock');
fs.linkSync('modules/run', 'modules/linked');
fs.symlinkSync('run', 'modules/latest');
`;

async function app(context: TestContext, more = '', kind = 'host-native') {
  const work = await temporary(context);
  const tools = join(work, 'tools');
  await mkdir(tools);
  const { repository, first } = await appRepository(join(work, 'origin'));
  await repository.write('deployment/idunn/recipe.toml', RECIPE);
  await repository.write('install.cjs', INSTALL);
  await repository.write('pins/lock', 'one');
  const binding = bindingText(repository.path, first).replace('allowed_', `environment = { PATH = "${tools}" }\n$&`);
  const made = await bench(context, { bindings: { app: binding.replace('host-native', kind) + more } });
  const { cache, releases } = made.fleet.directories;
  const notes: string[] = [];
  let commits = 0;
  const attempt = async (files: Readonly<Record<string, string>> = {}, choices: BuildChoices = {}) => {
    notes.length = 0;
    for (const [path, content] of Object.entries({ ...files, 'server.js': `// ${commits++}` })) {
      await repository.write(path, content);
    }
    await repository.commit('more');
    const { plan } = valueOf(await made.release.plan({ target: 'app', choices }, never()));
    return made.release.seal(plan, never(), (note) => notes.push(`${note.step}: ${note.text}`));
  };
  const build = async (...asked: Parameters<typeof attempt>) => {
    const directory = releaseDirectory(releases, valueOf(await attempt(...asked)).release);
    return { directory, run: await text(join(directory, 'app/modules/run')) };
  };
  const entries = async () => (await readdir(join(cache, 'steps/app'))).map((name) => join(cache, 'steps/app', name));
  return { ...made, repository, tools, notes, attempt, build, entries };
}

const statementIn = async (directory: string): Promise<string> =>
  Buffer.from(JSON.parse(await text(join(directory, 'provenance.json'))).payload, 'base64').toString();

test('a cached step sees only its inputs, and runs again only when something that it is given changes', async (t) => {
  const { build, notes, entries, tools, fleet } = await app(t);
  const first = await build();
  assert.equal(await text(join(first.directory, 'app/modules/saw')), 'install.cjs,modules,pins');
  assert.doesNotMatch(await statementIn(first.directory), /reused/);

  const second = await build();
  assert.equal(second.run, first.run);
  assert.ok(notes.includes('install: reused modules from the cache: no input has changed'), notes.join('\n'));
  assert.match(await statementIn(second.directory), /"name":"reused result of step install"/);
  assert.equal(await text(join(second.directory, 'app/modules/lock')), 'one+', 'a later step changed the entry');
  assert.equal(await readlink(join(second.directory, 'app/modules/latest')), 'run');

  const runs = [first.run, (await build({ 'pins/lock': 'two' })).run];
  assert.equal((await build({ 'pins/lock': 'one' })).run, first.run);
  runs.push((await build({ absent: '' })).run);
  await writeFile(join(tools, 'cc'), 'another compiler');
  runs.push((await build()).run);
  assert.equal((await entries()).length, 3);
  runs.push((await build({}, { clearCache: 'tx-1' })).run);
  assert.equal(new Set(runs).size, runs.length);
  assert.equal((await entries()).length, 1);
  assert.deepEqual(await readdir(join(fleet.directories.cache, 'stages')), []);

  const removal = { recorded: new Set([]), inputs: [], runner: { endAll: async () => undefined } };
  await removeBuilds({
    ...removal,
    target: 'app',
    directories: fleet.directories,
    keyId: key.keyId,
    clock: systemClock(),
  });
  assert.deepEqual(await readdir(join(fleet.directories.cache, 'steps')), []);
});

test('a sandboxed step is cached like any other', async (t) => {
  const { build } = await app(t, '', 'bubblewrap');
  const [first, second] = [await build(), await build()];
  assert.equal(second.run, first.run);
  assert.equal(await text(join(second.directory, 'app/modules/lock')), 'one+');
});

test('F27: an entry that a death left half made, or that was changed, is never used', async (t) => {
  const { build, entries } = await app(t);
  let { run } = await build();
  const gone = (entry: string, ...names: string[]) =>
    Promise.all(names.map((name) => rm(join(entry, name), { recursive: true })));
  for (const damage of [
    (entry: string) => gone(entry, 'entry.json', 'listing.json', 'tree'),
    (entry: string) => gone(entry, 'entry.json', 'listing.json'),
    (entry: string) => writeFile(join(entry, 'entry.json'), '{"by'),
    (entry: string) => writeFile(join(entry, 'listing.json'), '{"directories":["modules"],"files":[]}'),
    (entry: string) => gone(entry, 'tree/modules/saw'),
    (entry: string) => writeFile(join(entry, 'tree/modules/lock'), 'eno'),
  ]) {
    const [entry = '', ...others] = await entries();
    assert.deepEqual(others, []);
    await damage(entry);
    const next = await build();
    assert.notEqual(next.run, run, String(damage));
    ({ run } = next);
  }
});

test('a step that does not keep to what it declares is refused, and nothing of it is kept', async (t) => {
  const { attempt, fleet, repository } = await app(t);
  const why = async (script: string) => refusalOf(await attempt({ 'install.cjs': script }));
  const reading = await why(`${INSTALL}fs.readFileSync('server.js')`);
  assert.equal(reading.code, 'step-failed');
  assert.match(reading.remedy, /sees only cache\.inputs: install\.cjs, pins\/lock, absent/);
  assert.match((await why(`${INSTALL}fs.writeFileSync('made.js', '')`)).reason, /made\.js, which is not in cache\.out/);
  assert.match((await why(`${INSTALL}fs.writeFileSync('pins/lock', 'eno')`)).reason, /changed its input pins\/lock/);
  assert.match((await why(`${INSTALL}fs.rmSync('pins/lock')`)).reason, /changed its input pins\/lock/);
  assert.match((await why('')).reason, /did not make its output modules/);
  await rm(join(repository.path, 'pins'), { recursive: true });
  await symlink('deployment', join(repository.path, 'pins'));
  assert.match((await why(INSTALL)).reason, /pins\/lock lies below pins, which is no directory/);
  assert.ok(!(await readdir(fleet.directories.cache)).includes('steps'));
});

test('a step that would quietly come to another result apart from the source runs in the source', async (t) => {
  const { build, notes, repository } = await app(t);
  const isApart = async (files: Readonly<Record<string, string>>): Promise<boolean> =>
    !(await text(join((await build(files)).directory, 'app/modules/saw'))).includes('server.js');
  const recipe = (inputs: string) => ({
    'deployment/idunn/recipe.toml': RECIPE.replace('"install.cjs", "pins/lock", "absent"', inputs).replace(
      '["node", "install.cjs"]',
      JSON.stringify(['node', '-e', INSTALL.replace('pins/lock', 'package.json')]),
    ),
  });
  assert.ok(await isApart({ ...recipe('"package.json", ".npmrc"'), 'package.json': '{}' }));
  assert.ok(!(await isApart({ 'package.json': '{"scripts":{"postinstall":"patch-package"}}' })));
  assert.match(notes.join('\n'), /cache: not used for install: scripts\.postinstall/);
  assert.ok(await isApart(recipe('"package.json", "patches"')));
  await symlink('pins', join(repository.path, 'patches'));
  assert.ok(!(await isApart({})));
  assert.ok(await isApart(recipe('"package.json", "patches", "pins"')));
  assert.ok(!(await isApart({ 'modules/committed': '' })));
});

test('a result beyond the limit is not kept; with a limit of 0 the step is an ordinary one', async (t) => {
  const small = await app(t, '[retention]\ncache_bytes = 10\n');
  await small.build();
  assert.match(small.notes.join('\n'), /cache: the result of install is not kept/);
  assert.deepEqual(await small.entries(), []);
  const { directory } = await (await app(t, '[retention]\ncache_bytes = 0\n')).build();
  assert.match(await text(join(directory, 'app/modules/saw')), /server\.js/);
});
