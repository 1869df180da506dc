import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { releasePortContract } from '@idunn/authority/testing';
import { createGitSource } from '@idunn/drivers';
import { createWindowsRunner } from '@idunn/drivers/windows';
import { freshSeed, publicKeyOf, randomIds, seen, signingKeyFromSeed, systemClock, systemTimers } from '@idunn/kernel';
import { createLocalReleaseService, loadFleet, releaseDirectory, stagesDirectory } from '@idunn/release';
import { refusalOf, valueOf } from './file-tests.ts';
import { FILES } from './files.ts';
import type { WineOrders } from './origin.ts';

const { signal } = new AbortController();
const silent = (): void => {};

/** The real source, runner and store of a Windows machine, in a directory of their own. */
async function bench(folder: string, { origin, commits, git }: WineOrders, interpreter = process.execPath) {
  const root = mkdtempSync(join(folder, 'b-'));
  const tool = join(root, 'tool.cmd');
  writeFileSync(tool, `@echo off\r\n"${process.execPath}" build.cjs %*\r\n`);
  mkdirSync(join(root, 'bindings'));
  writeFileSync(join(root, 'fleet.toml'), 'schema = "idunn.fleet/v1"\nid = "home"\n');
  const binding = `schema = "idunn.binding/v1"\ntarget = "app"
    source.origin = '${origin}'
    source.ref = "refs/heads/main"
    source.minimum_revision = "${commits.first}"
    source.colliding_names = "keep"
    runner.build = { kind = "host-native", allowed_programs = { node = '${process.execPath}', tool = '${tool}' } }
    interpreter.node.path = '${interpreter}'`;
  writeFileSync(join(root, 'bindings/app.toml'), binding);
  const fleet = valueOf(await loadFleet(root, { root: false, home: '/home/nobody', environment: {} }));
  const directories = { cache: join(root, 'cache'), releases: join(root, 'releases') };
  const site = { stages: stagesDirectory(directories.cache), clock: systemClock(), timers: systemTimers };
  const key = signingKeyFromSeed(freshSeed());
  const release = createLocalReleaseService({
    fleet: () => fleet,
    machine: 'local',
    directories,
    source: createGitSource({ ...site, git, cache: join(directories.cache, 'git') }),
    runner: createWindowsRunner(site),
    key,
    signer: async () => seen({ keyId: key.keyId, publicKey: publicKeyOf(key.privateKey) }),
    uid: -1,
    clock: site.clock,
    ids: randomIds,
  });
  async function build(ref: string) {
    const { plan } = valueOf(await release.plan({ target: 'app', ref }, signal));
    const staged = await release.materialize(plan, signal, silent);
    return staged.ok ? release.seal(plan, signal, silent) : staged;
  }
  const made = (directory: string) =>
    JSON.parse(readFileSync(join(directory, 'made'), 'utf8')) as [string[], Record<string, string>];
  return { release, build, made, ...directories, ...site };
}

export function buildTests(folder: string, orders: WineOrders): void {
  const { commits } = orders;

  test('I2: a release holds the bytes of its commit, is verified, and is collected', async () => {
    const { release, build, made, releases, stages } = await bench(folder, orders);
    const sealed = valueOf(await build(commits.first));
    const directory = releaseDirectory(releases, sealed.release);
    for (const [path, text] of Object.entries(FILES)) {
      assert.equal(readFileSync(join(directory, path.replace('app', 'source')), 'utf8'), text, path);
    }
    const executables = sealed.artifacts.flatMap(({ files }) => files.filter(({ executable }) => executable));
    assert.deepEqual(
      executables.map(({ path }) => path),
      ['run.sh'],
    );
    const [, environment] = made(directory);
    assert.ok(environment['TEMP']?.startsWith(stages) && environment['SystemRoot'] && environment['PATHEXT']);
    assert.doesNotMatch(environment['PATH'] ?? 'Tools', /Tools/);
    valueOf(await release.installed(sealed.release));
    chmodSync(join(directory, 'source/dos.txt'), 0o666);
    writeFileSync(join(directory, 'source/dos.txt'), 'one\n\ntwo\n\n');
    assert.equal(refusalOf(await release.installed(sealed.release)).code, 'release-altered');
    await release.freeCaches();
    for (const kept of [[sealed.release], []]) await release.collect(kept);
    assert.deepEqual([existsSync(directory), readdirSync(stages)], [false, []]);
  });

  test('a batch file gets each word as it is', async () => {
    const { build, made, releases } = await bench(folder, orders);
    const [words] = made(releaseDirectory(releases, valueOf(await build(commits.batch)).release));
    assert.deepEqual(words, ['two words', 'a&b', '', '--x=1']);
  });

  test('a time-out ends every process of a step', async () => {
    const { code, detail } = refusalOf(await (await bench(folder, orders)).build(commits.hangs));
    const pid = Number((detail as { lastLines: string[] }).lastLines[0]);
    assert.deepEqual([code, pid > 0], ['step-timed-out', true]);
    assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' });
  });

  test('what Windows cannot hold is refused by its name', async () => {
    const { build } = await bench(folder, orders);
    const all = { link: /app\/latest/, device: /aux\.c/, colon: /a:b/, backslash: /out/, cases: /UNIX\.js/ };
    for (const [name, named] of Object.entries(all).slice(0, orders.quick ? 1 : undefined)) {
      const { code, reason } = refusalOf(await build(commits[name as keyof typeof all]));
      assert.equal(code, 'unfit-for-windows');
      assert.match(reason, named);
    }
  });

  test('a path of Linux is refused at planning', async () => {
    const { release } = await bench(folder, orders, '/usr/bin/node');
    const refusal = refusalOf(await release.plan({ target: 'app', ref: commits.first }, signal));
    assert.match(JSON.stringify(refusal), /is a Linux path/);
  });

  if (orders.quick) return;
  releasePortContract('Windows', async () => {
    const good = [commits.first, commits.second];
    const { release } = await bench(folder, orders);
    return { release, target: 'app', commit: async (how) => (how === 'fails' ? commits.fails : (good.shift() ?? '')) };
  });
}
