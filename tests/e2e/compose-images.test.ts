import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { test } from 'node:test';
import { git } from '../../scripts/lib/ghostlight-source.mjs';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const FILES = {
  'compose.yaml': `services:
  base:
    image: shop-base
    build: { context: base, tags: [shop-extra] }
    command: [sleep, infinity]
    init: true
  web:
    build: { context: ., args: { GREETING: "\${GREETING:-hello}" } }
    init: true
    ports: ["127.0.0.1:8080:80"]
  idle:
    image: busybox
    command: [sleep, infinity]
    init: true
`,
  'base/Dockerfile': 'FROM busybox\nCOPY serve /\n',
  'base/serve': '#!/bin/sh\nexec httpd -f -p 80 -h /www\n',
  Dockerfile:
    'FROM shop-base\nARG GREETING\nCOPY . /source\nRUN mkdir /www && echo "$GREETING" >/www/index.html\nUSER nobody\nCMD ["/serve"]\n',
};

const imageNames = async (): Promise<string> => docker('images', '--all', '--format', '{{.Repository}}:{{.Tag}}');

test('a build gets what a clone has, and only Idunn’s own images go with the project', { skip }, async (t) => {
  await docker('pull', 'busybox');
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const shop = await addProject(fleet, 'shop', FILES);
  git(shop.repository, '-c', 'user.name=A', '-c', 'user.email=a@example.org', 'tag', '--message=First', 'v1.0');
  await shop.firstUp();
  const page = async (): Promise<string> => (await fetch(await shop.url())).text();
  assert.equal(await page(), 'hello\n');
  assert.doesNotMatch(await imageNames(), /shop-base|shop-extra/);

  const before = await shop.containers();
  await shop.commit({ 'notes.txt': 'A change.\n' });
  await shop.must('up', 'shop');
  const after = await shop.containers();
  assert.equal(after['base']?.id, before['base']?.id);
  const copy = `${fleet.work}/copy`;
  await docker('cp', `${after['web']?.id}:/source`, copy);
  assert.match(git(copy, 'describe', '--dirty'), /^v1\.0-1-g[0-9a-f]+\s*$/);
  // The daemon may still be removing the old version's files. Unlike `readdir`, a glob skips a directory that vanishes.
  assert.deepEqual(globSync(['**/tree/.git', '**/.*/**/tree/.git'], { cwd: fleet.work }), []);

  await shop.must('env', 'set', 'shop', 'GREETING=welcome');
  assert.equal(await page(), 'welcome\n');

  await shop.commit({ 'base/Dockerfile': 'FROM busybox\nRUN ls /absent\n' });
  const failed = await shop.idunn('up', 'shop');
  assert.match(failed.err + failed.out, /The build of base failed: ls: \/absent: No such file/);

  await shop.must('remove', 'shop', '--confirm', 'shop', '--no-backup');
  await until(imageNames, (names) => names === 'busybox:latest');
});
