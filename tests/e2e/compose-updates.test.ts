// The ways back from new images under the same commit.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageNamed } from './lib/compose-host/images.ts';
import { addImage } from './lib/compose-host/mirror.ts';
import { enterComposeHost, hostFile } from './lib/compose-host.ts';
import { addProject, composeFleet, type Project } from './lib/compose-project.ts';
import type { Scope } from './lib/fleet.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

/** The migrator notes each of its runs. The website refuses data that needs a later version. */
const composeOf = (image: string): string => `services:
  web:
    image: ${image}
    init: true
    command: >-
      sh -c 'test $$VERSION -ge $$(cat /data/needs) && mkdir -p /www &&
      echo $$VERSION: > /www/index.html && ln -sf /data/runs /www/runs && exec httpd -f -h /www'
    environment: { THEME: "\${THEME:-light}" }
    ports: ["127.0.0.1:8080:80"]
    volumes: ["data:/data"]
    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate:
    image: ${image}
    command: sh -c 'echo m$$VERSION >> /data/runs; echo $$NEEDS > /data/needs'
    volumes: ["data:/data"]
volumes: { data: {} }
`;

async function publish(name: string, version: number, needs = 1): Promise<void> {
  const { layers, config } = imageNamed('busybox', 'latest') ?? assert.fail('no image of busybox');
  const Env = ['PATH=/usr/bin:/bin', `NAME=${name}`, `VERSION=${version}`, `NEEDS=${needs}`];
  await addImage(name, 'stable', { layers, config: { ...config, Env } });
}

async function liveProject(scope: Scope, name: string): Promise<Project> {
  const fleet = await composeFleet(scope);
  await Promise.all([publish(name, 1), fleet.daemon()]);
  const project = await addProject(fleet, name, { 'compose.yaml': composeOf(`${name}:stable`) });
  await project.firstUp();
  return project;
}

/** The live version and the migrator's runs, as `2: m1 m2`. */
async function shown(project: Project): Promise<string> {
  const url = await project.url();
  const pages = await Promise.all(['/', '/runs'].map(async (path) => (await fetch(url + path)).text()));
  return pages.join('').trim().replaceAll('\n', ' ');
}

test('a rollback leaves an update, and the old migrator stays off the newer data', { skip }, async (t) => {
  const wiki = await liveProject(t, 'wiki');
  await publish('wiki', 2);
  await wiki.must('up', 'wiki', '--follow-tags', `${new Date().toISOString().slice(11, 16)} UTC`);
  await until(
    () => shown(wiki),
    (page) => page.startsWith('2:'),
    { limitMs: 180_000, againMs: 500 },
  );
  await wiki.must('up', 'wiki', '--follow-tags', 'off');
  await wiki.must('rollback', 'wiki');
  assert.match(await shown(wiki), /^1: .* m2$/);
  await wiki.must('env', 'set', 'wiki', 'THEME=dark');
  assert.match(await shown(wiki), /^1: .* m2$/);
});

test('after images that break the old ones, each backup comes back with its own', { skip }, async (t) => {
  const blog = await liveProject(t, 'blog');
  const older = hostFile('blog.tar.gz');
  await blog.must('backup', 'blog', '--to', older);
  await publish('blog', 2, 2);
  await blog.must('up', 'blog', '--no-cache');
  const refused = await blog.idunn('rollback', 'blog');
  assert.match(refused.err + refused.out, /idunn restore blog/);
  assert.equal(await shown(blog), '2: m1 m2');

  await blog.must('restore', 'blog', '--from', older, '--with-code');
  assert.match(await shown(blog), /^1:( m1)+$/);
  const listed = await blog.idunn('backup', 'blog', '--list', '--json');
  const { backups } = JSON.parse(listed.out) as { backups: { kind: string; file: string }[] };
  const newer = backups.find(({ kind }) => kind === 'replaced') ?? assert.fail('the restore kept no backup');
  await blog.must('restore', 'blog', '--from', newer.file, '--with-code');
  assert.match(await shown(blog), /^2: m1( m2)+$/);

  assert.match(await blog.must('restore', 'blog', '--from', older), /with other images/);
  assert.equal(await shown(blog), '2: m1');
  await blog.must('up', 'blog');
  assert.equal(await shown(blog), '2: m1 m2');
});
