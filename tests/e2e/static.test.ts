import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, readlink, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { makeFleet } from './lib/fleet.ts';

const RECIPE = `schema = "idunn.recipe/v1"
target = "site"
[[artifact]]
id = "site"
path = "public"
kind = "directory"
[static_release]
artifact = "site"
`;

test('a static release is deployed, rolled back, taken down and removed', async (t) => {
  const fleet = await makeFleet(t);
  const [root, link, config] = ['www/releases', 'www/current', 'config.json'].map((name) => join(fleet.work, name));
  assert.ok(root !== undefined && link !== undefined && config !== undefined);
  const port = Number(new URL(fleet.url).port);
  await mkdir(join(fleet.repository, 'public'));
  const first = await fleet.commit({
    'deployment/idunn/recipe.toml': RECIPE,
    'public/index.html': 'one',
    'public/.env': '',
  });
  await writeFile(config, 'north');
  await rm(join(fleet.directory, 'bindings/ghostlight.toml'));
  const fleetFile = join(fleet.directory, 'fleet.toml');
  await writeFile(fleetFile, (await readFile(fleetFile, 'utf8')).replace('"ghostlight"', '"site"'));
  const binding = `schema = "idunn.binding/v1"
target = "site"
source = { origin = "${fleet.repository}", ref = "refs/heads/main", minimum_revision = "${first}" }
route = { listen = { port = ${port} } }
retention = { releases = 2 }
[workload]
driver = "static-release"
release_root = "${root}"
current_link = "${link}"
carry = { source = "${config}", destination = "config.json" }
`;
  await writeFile(join(fleet.directory, 'bindings/site.toml'), binding);
  await fleet.daemon();
  const said = async (code: number, ...words: string[]): Promise<string> => {
    const ran = await fleet.idunn(...words, 'site');
    assert.equal(ran.code, code, ran.out + ran.err);
    return ran.out + ran.err;
  };
  const served = () => Promise.all(['/', '/config.json'].map(async (path) => (await fetch(fleet.url + path)).text()));
  const linked = async (): Promise<string> => basename(await readlink(link));
  const directories = async () => (await readdir(root)).filter((name) => name.startsWith('tx-'));

  await t.test('up serves it, and only a changed site file makes a second release of one commit', async () => {
    const deployed = await said(0, 'up');
    assert.match(deployed, /sealing[^]*flipping[^]*admitted: site at \w+ is served from tx-/);
    assert.match(deployed, /warning: Not served, because the name begins with a dot: \.env\./);
    assert.deepEqual(await served(), ['one', 'north']);
    assert.match(await said(0, 'up'), /unchanged: /);
    assert.match(await said(3, 'rollback'), /nothing-to-roll-back/);
    const previous = await linked();
    await writeFile(config, 'south');
    assert.match(await said(0, 'plan'), /site file .* → /);
    const { outcome } = await fleet.up('site');
    const carried = `sha256:${createHash('sha256').update('south').digest('hex')}`;
    assert.deepEqual(outcome.static, { directory: await linked(), previous, carried });
    assert.deepEqual(await served(), ['one', 'south']);
  });

  await t.test('F4, F19: a rollback flips back, a second one forward, and retention keeps both', async () => {
    await fleet.commit({ 'public/index.html': 'two' });
    await said(0, 'up');
    assert.equal((await directories()).length, 2);
    await said(0, 'rollback');
    assert.deepEqual(await served(), ['one', 'south']);
    assert.match(await said(0, 'release', 'list'), new RegExp(`${await linked()} .* admitted.*\ntx-.* previous`));
    await said(0, 'rollback');
    assert.deepEqual(await served(), ['two', 'south']);
    assert.match(await said(0, 'verify'), /ok: site at /);
    assert.match(await said(0, 'status'), new RegExp(`healthy[^]*answers from ${await linked()}`));
    assert.match(await said(0, 'graph'), /desired up, Expected \w+, Ready/);
    assert.match(await said(0, 'history'), /rollback \w{12}, site file \w{12} .* admitted/);
  });

  await t.test('a missing site file and a replaced link move nothing, and status tells of the link', async () => {
    const before = [await linked(), await directories()];
    await rm(config);
    assert.match(await said(5, 'up'), /its link was not touched[^]*site-carry-unusable/);
    assert.deepEqual([await linked(), await directories()], before);
    await writeFile(config, 'south');
    await rm(link);
    await mkdir(link);
    const status = await fleet.idunn('status', 'site');
    assert.match(status.out, /unhealthy[^]*was replaced[^]*site-link-unexpected/);
    assert.match(await said(3, 'rollback'), /site-link-unexpected/);
    await rm(link, { recursive: true });
    await said(0, 'up');
    assert.deepEqual(await served(), ['two', 'south']);
  });

  await t.test('commands for a process are refused; down keeps the releases, and remove deletes them', async () => {
    for (const command of ['restart', 'logs']) assert.match(await said(3, command), /not-a-service/);
    assert.match(await said(0, 'down'), /its releases are kept/);
    assert.equal(existsSync(link), false);
    await said(0, 'up');
    assert.deepEqual(await served(), ['two', 'south']);
    await said(0, 'remove', '--confirm', 'site');
    assert.deepEqual([existsSync(link), existsSync(root) ? await directories() : []], [false, []]);
  });
});
