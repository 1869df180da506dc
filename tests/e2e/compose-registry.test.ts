// Images that no registry has: built on the server, or withdrawn since they were pulled.
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { imageNamed } from './lib/compose-host/images.ts';
import { addImage, withdrawImage } from './lib/compose-host/mirror.ts';
import { docker, enterComposeHost, hostFile } from './lib/compose-host.ts';
import { addProject, composeFleet, type Project, removeContainers } from './lib/compose-project.ts';
import type { Scope } from './lib/fleet.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

/** The website shows its image's `VERSION`, and an image with the version `broken` fails. */
const composeOf = (image: string, more = ''): string => `services:
  web:
    image: ${image}
    init: true
    command: sh -c 'test $$VERSION != broken && echo $$VERSION > /tmp/index.html && exec httpd -f -h /tmp'
    environment: { THEME: "\${THEME:-light}" }
    ports: ["127.0.0.1:8080:80"]
${more}`;

async function build(tag: string, version: string): Promise<void> {
  await mkdir(hostFile('image'), { recursive: true });
  await writeFile(hostFile('image/Dockerfile'), `FROM busybox\nENV VERSION=${version}\n`);
  await docker('build', '--tag', tag, hostFile('image'));
}

async function publish(name: string, version: string): Promise<void> {
  const { layers, config } = imageNamed('busybox', 'latest') ?? assert.fail('no image of busybox');
  const Env = ['PATH=/usr/bin:/bin', `NAME=${name}`, `VERSION=${version}`];
  await addImage(name, 'stable', { layers, config: { ...config, Env } });
}

async function projectWith(scope: Scope, compose: string): Promise<Project> {
  const fleet = await composeFleet(scope);
  await fleet.daemon();
  return addProject(fleet, 'shop', { 'compose.yaml': compose });
}

const shown = async (project: Project): Promise<string> => (await (await fetch(await project.url())).text()).trim();

test('up deploys an image that was rebuilt on the server, and a broken one blocks nothing', { skip }, async (t) => {
  await build('own-shop', 'one');
  const shop = await projectWith(t, composeOf('own-shop'));
  await shop.firstUp();
  await shop.must('backup', 'shop', '--to', hostFile('one.tar.gz'));
  await build('own-shop', 'two');
  assert.match(await shop.must('status', 'shop'), /own-shop now names another image/);
  await shop.must('up', 'shop');
  assert.equal(await shown(shop), 'two');

  await build('own-shop', 'broken');
  assert.notEqual((await shop.idunn('up', 'shop')).code, 0);
  await shop.must('env', 'set', 'shop', 'THEME=dark');
  assert.equal(await shown(shop), 'two');

  await shop.must('restore', 'shop', '--with-code', '--from', hostFile('one.tar.gz'));
  assert.equal(await shown(shop), 'one');
});

test('a backup brings a withdrawn image to a server that never had it', { skip }, async (t) => {
  await publish('legacy', 'kept');
  await docker('pull', 'legacy:stable');
  withdrawImage('legacy', 'stable');
  const old = await projectWith(t, composeOf('legacy:stable'));
  await old.firstUp();
  const [status, backup] = [await old.must('status', 'shop'), hostFile('shop.tar.gz')];
  await old.must('backup', 'shop', '--to', backup);
  await old.fleet.end();
  await removeContainers(old.fleet);
  await docker('system', 'prune', '--all', '--force');

  const shop = await projectWith(t, composeOf('legacy:stable'));
  assert.notEqual((await shop.idunn('up', 'shop', '--yes', '--allow-root')).code, 0);
  await shop.must('restore', 'shop', '--from', backup);
  await shop.must('up', 'shop');
  assert.equal(await shown(shop), 'kept');
  assert.match(status, /No registry is known to have legacy:stable/);
  assert.equal(await docker('image', 'ls', '--quiet', 'legacy'), '', 'no other project gets it by that name');
});

test('one withdrawn tag does not stop the update of another', { skip }, async (t) => {
  await Promise.all([publish('cache', 'one'), publish('wiki', 'one')]);
  const cache = '  cache: { image: "cache:stable", init: true, command: sleep 1d }\n';
  const shop = await projectWith(t, composeOf('wiki:stable', cache));
  await shop.firstUp();
  withdrawImage('cache', 'stable');
  await publish('wiki', 'two');
  await shop.must('up', 'shop', '--follow-tags', `${new Date().toISOString().slice(11, 16)} UTC`);
  await until(
    () => shown(shop),
    (page) => page === 'two',
    { limitMs: 180_000, againMs: 500 },
  );
});

test('after a failed update, a variable changes without the registry', { skip }, async (t) => {
  await publish('blog', 'one');
  const shop = await projectWith(t, composeOf('blog:stable'));
  await shop.firstUp();
  withdrawImage('blog', 'stable');
  await publish('blog', 'broken');
  assert.notEqual((await shop.idunn('up', 'shop', '--no-cache')).code, 0);
  await shop.must('env', 'set', 'shop', 'THEME=dark');
  assert.equal(await shown(shop), 'one');
  assert.doesNotMatch(await shop.must('status', 'shop'), /names another image/);
});
