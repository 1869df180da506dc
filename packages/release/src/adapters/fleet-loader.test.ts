import assert from 'node:assert/strict';
import { chmod, link, mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock } from '@idunn/kernel';
import { FleetReader, readFleet } from './fleet-loader.ts';

const ADA = { root: false, home: '/home/ada', environment: {} };
const FLEET = 'schema = "idunn.fleet/v1"\nid = "home"\n';
const binding = (target: string, ref = 'main'): string => `schema = "idunn.binding/v1"
target = "${target}"
[source]
origin = "/srv/${target}"
ref = "refs/heads/${ref}"
minimum_revision = "${'a'.repeat(40)}"
`;

async function fleetOf(t: TestContext) {
  const root = await mkdtemp(join(tmpdir(), 'idunn-fleet-'));
  t.after(() => rm(root, { recursive: true }));
  const path = (name: string): string => join(root, name);
  await mkdir(path('bindings'));
  await writeFile(path('fleet.toml'), FLEET);
  for (const target of ['api', 'shop']) await writeFile(path(`bindings/${target}.toml`), binding(target));
  for (const target of ['soft', 'hard']) await writeFile(path(target), binding(target));
  await symlink(path('soft'), path('bindings/soft.toml'));
  await link(path('hard'), path('bindings/hard.toml'));
  const time = { nowMs: 0 };
  const reader = new FleetReader(root, ADA, { ...systemClock(), monotonicMs: () => time.nowMs });
  await reader.read();
  return { root, path, reader, time, before: await reader.read('shop') };
}

test('an unchanged fleet is the same answer, and a changed binding is the only one parsed again', async (t) => {
  const { path, reader, before } = await fleetOf(t);
  assert.deepEqual([before.faults, before.fleet?.bindings.size], [[], 4]);
  assert.equal(await reader.read(), before);
  assert.equal(await reader.read('shop'), before);
  await writeFile(path('bindings/api.toml'), binding('api', 'release'));
  const { fleet } = await reader.read('shop');
  assert.equal(fleet?.bindings.get('api')?.binding.source.ref, 'refs/heads/release');
  assert.equal(fleet.bindings.get('shop'), before.fleet?.bindings.get('shop'));
});

const CHANGES: Record<string, (path: (name: string) => string) => Promise<unknown>> = {
  'a new binding': (path) => writeFile(path('bindings/new.toml'), binding('new')),
  'a second binding of the target': (path) => writeFile(path('bindings/a.toml'), binding('shop', 'other')),
  'a deleted binding': (path) => rm(path('bindings/api.toml')),
  'a faulty binding': (path) => writeFile(path('bindings/api.toml'), 'schema = 3'),
  'a binding that everybody may write': (path) => chmod(path('bindings/api.toml'), 0o666),
  'a fleet that everybody may write': (path) => chmod(path('bindings'), 0o777),
  'the end of a symbolic link': (path) => writeFile(path('soft'), binding('soft', 'release')),
  'the other name of a hard link': (path) => writeFile(path('hard'), binding('hard', 'release')),
  'fleet.toml': (path) => writeFile(path('fleet.toml'), FLEET.replace('home', 'away')),
  'another directory of bindings': (path) => rename(path('bindings'), path('old')).then(() => mkdir(path('bindings'))),
};

const summary = ({ fleet, faults }: Awaited<ReturnType<typeof readFleet>>) => ({
  id: fleet?.id,
  digests: [...(fleet?.bindings.values() ?? [])].map(({ digest }) => digest),
  faults,
});

for (const [what, change] of Object.entries(CHANGES)) {
  for (const about of ['shop', 'a name without a binding']) {
    test(`whoever asks about ${about} learns at once of ${what}`, async (t) => {
      const { root, path, reader, before } = await fleetOf(t);
      await change(path);
      const after = summary(await reader.read(about));
      assert.notDeepEqual(after, summary(before));
      assert.deepEqual(after, summary(await readFleet(root, ADA)));
    });
  }
}

test('whoever asks about a name without a binding learns at once of a faulty policy', async (t) => {
  const { path, reader, before } = await fleetOf(t);
  assert.equal(await reader.read('_fleet'), before);
  await mkdir(path('policies'));
  await writeFile(path('policies/slow.toml'), 'schema = 3');
  assert.equal((await reader.read('_fleet')).faults[0]?.file, path('policies/slow.toml'));
});

test('the target’s own binding is read by its bytes, though its size and times may not move', async (t) => {
  const { path, reader } = await fleetOf(t);
  for (const ref of ['aaaa', 'bbbb', 'cccc', 'dddd']) {
    await writeFile(path('bindings/shop.toml'), binding('shop', ref));
    assert.equal((await reader.read('shop')).fleet?.bindings.get('shop')?.binding.source.ref, `refs/heads/${ref}`);
  }
});

test('a change that the kernel does not tell of is seen at once for its own target, else in a minute', async (t) => {
  const { path, reader, time, before } = await fleetOf(t);
  const refOfApi = async (about: string) => (await reader.read(about)).fleet?.bindings.get('api')?.binding.source.ref;
  await link(path('bindings/api.toml'), path('unwatched'));
  await writeFile(path('unwatched'), binding('api', 'aaaa'));
  assert.equal(await reader.read('shop'), before);
  time.nowMs += 60_000;
  await rm(path('unwatched'));
  assert.equal(await refOfApi('shop'), 'refs/heads/aaaa');
  await link(path('bindings/api.toml'), path('unwatched'));
  await writeFile(path('unwatched'), binding('api', 'bbbb'));
  assert.equal(await refOfApi('api'), 'refs/heads/bbbb');
});
