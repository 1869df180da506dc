import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { chmod, glob, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { endFleet } from '../../scripts/lib/end-fleet.mjs';
import { addPlain } from './lib/attended.ts';
import { makeFleet, type Ran, refusalOf } from './lib/fleet.ts';
import { until } from './lib/until.ts';
import { IS_ROOT, separate } from './lib/users.ts';
import { json, type VersionAnswer } from './lib/world.ts';

const CACHED_STEP = `[[step]]
id = "cached"
profile = "build"
argv = ["node", "-e", "require('fs').writeFileSync('where.txt', process.cwd())"]
cache = { inputs = ["build.mjs"], outputs = ["where.txt"] }

[[step]]`;

const done = ({ code, out, err }: Ran): string => {
  assert.equal(code, 0, out + err);
  return out + err;
};

const found = (cwd: string, pattern: string): Promise<string[]> => Array.fromAsync(glob(pattern, { cwd }));

test('a service keeps its files in roots of its own', async (t) => {
  const fleet = await makeFleet(t);
  // Another file system, so that no file can get there by a rename or a hard link.
  const disk = await mkdtemp('/dev/shm/ie2e-');
  await chmod(disk, 0o755);
  const other = join(fleet.work, 'other/disk');
  t.after(async () => {
    // The fleet's own clean-up finds only the programs of its own runtime directory.
    for (const runtime of [disk, other]) await endFleet({ fleet: fleet.directory, runtime });
    await rm(disk, { recursive: true, force: true });
  });
  const folder = (root: string, kind: string, target = 'ghostlight'): string =>
    join(root, `${fleet.id}.${target}.${kind}`);
  const roots = (lines: string) => fleet.bind((text) => `${text.replace(/\n\[roots\][^]*/, '')}\n[roots]\n${lines}\n`);
  const allIn = (root: string) =>
    roots(['source', 'cache', 'release', 'runtime'].map((kind) => `${kind} = "${root}"`).join('\n'));
  const running = async () => {
    const { pid } = await json<VersionAnswer>(fleet.url, '/version');
    const environment = await readFile(`/proc/${pid}/environ`, 'utf8');
    return { argv: await readFile(`/proc/${pid}/cmdline`, 'utf8'), environment };
  };
  const runsIn = async (root: string): Promise<void> => {
    const { argv, environment } = await running();
    assert.ok(argv.includes(`${folder(root, 'release')}/`), argv);
    assert.ok(environment.includes(`IDUNN_ACTIVATION_DIRECTORY=${folder(root, 'runtime')}/`));
  };
  const inFleet = () => found(fleet.work, 'cache/{git,git/*,steps,stages,kept-stages,tool-caches}/ghostlight*');
  if (IS_ROOT) await separate(fleet);
  await fleet.edit('deployment/idunn/recipe.toml', (text) => text.replace('[[step]]', CACHED_STEP));
  await fleet.daemon();

  await t.test('a running service moves there, and its caches leave the fleet’s directory', async () => {
    done(await fleet.idunn('up', 'ghostlight'));
    assert.notDeepEqual(await inFleet(), []);
    await allIn(disk);
    await fleet.edit('build.mjs', (text) => `${text}\n`);
    done(await fleet.idunn('up', 'ghostlight'));
    await runsIn(disk);
    assert.deepEqual(await inFleet(), []);
    assert.equal((await found(folder(disk, 'source'), '**/ghostlight.git')).length, 1);
    const [where = ''] = await found(folder(disk, 'cache'), 'steps/**/where.txt');
    assert.ok((await readFile(join(folder(disk, 'cache'), where), 'utf8')).startsWith(folder(disk, 'output')));
    done(await fleet.idunn('verify', 'ghostlight'));
    done(await fleet.idunn('backup', 'ghostlight'));
    // By this list, `upgrade --back` refuses a version that knows no roots.
    assert.match(done(await fleet.idunn('__check-fleet', '--json')), /"inRoots":\s*\[\s*"ghostlight"\s*\]/);
  });

  await t.test('a start deletes what a reboot left in the runtime root', async () => {
    const left = join(folder(disk, 'runtime'), '0123456789abcdef');
    await mkdir(left);
    done(await fleet.idunn('restart', 'ghostlight'));
    await runsIn(disk);
    assert.equal(existsSync(left), false);
  });

  await t.test('after a change of roots, a rollback runs the release where it was installed', async () => {
    await allIn(other);
    await fleet.edit('package.json', (text) => text.replace('"1.0.0"', '"1.0.1"'));
    done(await fleet.idunn('up', 'ghostlight'));
    await runsIn(other);
    assert.deepEqual(
      (await readdir(disk)).toSorted(),
      ['release', 'runtime'].map((kind) => folder('', kind)),
    );
    done(await fleet.idunn('rollback', 'ghostlight'));
    await runsIn(disk);
  });

  await t.test('a root in the wrong place is refused, and nothing is made there', async () => {
    const open = join(fleet.work, 'open');
    await mkdir(open);
    await chmod(open, 0o777);
    for (const [lines, reason] of [
      [`source = "${fleet.work}/world"`, /is inside state\.root/],
      [`release = "${fleet.work}/cache"`, /is inside Idunn's own cache directory/],
      [`source = "${open}"`, /could be replaced by another user/],
      [`cache = "${disk}"\noutput = "${other}"`, /must be on the disk of roots\.cache/],
    ] as const) {
      await roots(lines);
      assert.match(JSON.stringify(refusalOf((await fleet.up('ghostlight')).outcome)), reason);
    }
    assert.deepEqual(await found(fleet.work, `{world,cache,open}/${fleet.id}.*`), []);
  });

  await t.test('two services share a root, and a removal deletes only the folders of one', async () => {
    await addPlain(fleet, 'web', 20, `[roots]\nrelease = "${disk}"\nruntime = "${disk}"\n[retention]\nreleases = 2`);
    await allIn(disk);
    await writeFile(join(disk, 'notes.txt'), 'mine');
    done(await fleet.idunn('up', 'web'));
    const [first = ''] = await found(folder(disk, 'release', 'web'), '*');
    done(await fleet.idunn('remove', 'ghostlight', '--confirm', 'ghostlight'));
    assert.deepEqual(await readdir(other), []);
    const kept = [...['release', 'runtime'].map((kind) => folder('', kind, 'web')), 'notes.txt'];
    assert.deepEqual((await readdir(disk)).toSorted(), kept);
    done(await fleet.idunn('verify', 'web'));

    for (const version of [1, 2, 3]) {
      await fleet.edit('web/server.mjs', (text) => `${text}\n// ${version}`);
      done(await fleet.idunn('up', 'web'));
    }
    await until(
      () => readdir(folder(disk, 'release', 'web')),
      (names) => !names.includes(first),
    );
  });
});
