import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { type LocalReleaseOptions, releaseDirectory, toolsDirectory } from '@idunn/release';
import { temporary } from '../git/testing/repository.ts';
import { appRepository, bench, bindingText, never, RECIPE, refusalOf, silent, text, valueOf } from './testing/fleet.ts';

/** An installer whose Node is a script. As a step, it writes its version and asks PATH for npm's. */
function mockInstaller() {
  const mock = { newest: '22.1.0', installed: [] as string[], isFull: false };
  const openInstaller: LocalReleaseOptions['openInstaller'] = async () => ({
    resolve: async () => ok({ version: mock.newest, packages: [{ file: `node-${mock.newest}`, hash: 'sha256-AA==' }] }),
    async install({ version }, draft) {
      await mkdir(join(draft, 'programs'), { recursive: true, mode: 0o755 });
      if (mock.isFull) return refused(refusal('release-write-failed', 'The disk is full.'));
      const step = `mkdir -p dist/bin; echo "${version} $(npm)" > dist/bin/server.js`;
      for (const [name, line] of Object.entries({ node: step, npm: `echo npm of ${version}`, npx: '' })) {
        await writeFile(join(draft, 'programs', name), `#!/bin/sh\n${line}\n`, { mode: 0o555 });
      }
      return ok(mock.installed.push(version));
    },
  });
  return { mock, openInstaller };
}

async function fleetOf(context: TestContext, kind = 'host-native', grant = 'tools = ["node"]') {
  const bindings: Record<string, string> = {};
  for (const target of ['app', 'other']) {
    const { repository } = await appRepository(join(await temporary(context), target));
    const named = (toml: string): string => toml.replace('"app"', `"${target}"`);
    await repository.write('deployment/idunn/recipe.toml', `${named(RECIPE)}[tools]\nnode = "22"\n`);
    const binding = named(bindingText(repository.path, await repository.commit('with tools'), grant));
    bindings[target] = binding.replace(/kind = "host-native"[^]*/, `kind = "${kind}"\n`);
  }
  const { mock, openInstaller } = mockInstaller();
  const { release, fleet } = await bench(context, { bindings, openInstaller });
  const plan = async (target = 'app', choices = {}) => valueOf(await release.plan({ target, choices }, never())).plan;
  return { mock, release, plan, releases: fleet.directories.releases };
}

for (const kind of ['host-native', 'bubblewrap']) {
  const skip = kind === 'bubblewrap' && !existsSync('/usr/bin/bwrap') && 'it needs bubblewrap';
  test(`concurrent plans share one installation, which the service and a ${kind} step find`, { skip }, async (t) => {
    const { mock, release, plan, releases } = await fleetOf(t, kind);
    const [app, other] = await Promise.all([plan(), plan('other')]);
    assert.deepEqual([mock.installed, app.tools], [['22.1.0'], other.tools]);
    const programs = join(app.tools?.[0]?.directory ?? '', 'programs');
    assert.equal('path' in app.launch.program && app.launch.program.path, join(programs, 'node'));
    assert.ok(JSON.stringify(app.launch.environment['PATH']).startsWith(`{"parts":[{"literal":"${programs}:"`));
    const sealed = valueOf(await release.seal(app, never(), silent));
    const built = join(releaseDirectory(releases, sealed.release), 'server/bin/server.js');
    assert.equal(await text(built), '22.1.0 npm of 22.1.0\n');
  });
}

test('a batch can order a service before its language is installed', async (t) => {
  const { mock, release } = await fleetOf(t);
  assert.equal(valueOf(await release.declare({ target: 'app' }, never())).target, 'app');
  assert.deepEqual(mock.installed, []);
});

test('only an update moves a pin, a rollback gets its own tool, and an unused tool is deleted', async (t) => {
  const { mock, release, plan, releases } = await fleetOf(t);
  const old = await plan();
  const retained = { plan: old, release: valueOf(await release.seal(old, never(), silent)).release };
  mock.newest = '22.2.0';
  assert.deepEqual(await plan(), old);
  const updated = await plan('app', { updateTools: true });
  assert.deepEqual([updated.tools?.[0]?.version, await plan()], ['22.2.0', updated]);

  const [before = '', after = ''] = [old, updated].map(({ tools }) => tools?.[0]?.directory);
  await removeTree(before);
  assert.deepEqual(valueOf(await release.plan({ target: 'app', retained }, never())).plan, old);
  assert.deepEqual([mock.installed, await plan()], [['22.1.0', '22.2.0', '22.1.0'], updated]);

  const left = async (...keep: (typeof retained.release)[]) => {
    await release.collect(keep);
    return [before, after].map(existsSync);
  };
  assert.deepEqual(await left(retained.release), [true, true], 'a build may be about to use the new one');
  for (const directory of [before, after]) await utimes(directory, 0, 0);
  assert.deepEqual(await left(retained.release), [true, false]);
  await release.freeCaches();
  assert.deepEqual(await left(), [false, false]);
  assert.deepEqual(await readdir(join(toolsDirectory(releases), '.pins')), []);
});

test('a failed installation leaves nothing, and the next plan installs the tool', async (t) => {
  const { mock, release, plan, releases } = await fleetOf(t);
  mock.isFull = true;
  assert.equal(refusalOf(await release.plan({ target: 'app' }, never())).code, 'release-write-failed');
  assert.deepEqual(await readdir(toolsDirectory(releases)), []);
  mock.isFull = false;
  assert.equal((await plan()).tools?.[0]?.version, '22.1.0');
});

test('I11: a tool that the binding does not grant is not installed', async (t) => {
  const { mock, release } = await fleetOf(t, 'host-native', 'tools = ["python"]');
  const { reason, remedy } = refusalOf(await release.plan({ target: 'app' }, never()));
  assert.match(`${reason} ${remedy}`, /"node"[^]*tools = \["python", "node"\]/);
  assert.deepEqual(mock.installed, []);
});

test('planning says when it has to install, and only then', async (t) => {
  const { release } = await fleetOf(t);
  const onInstall = t.mock.fn();
  for (const target of ['app', 'app']) valueOf(await release.plan({ target, onInstall }, never()));
  assert.equal(onInstall.mock.callCount(), 1);
});
