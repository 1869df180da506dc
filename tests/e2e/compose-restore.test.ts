import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { endFleet } from '../../scripts/lib/end-fleet.mjs';
import { docker, enterComposeHost, hostFile } from './lib/compose-host.ts';
import { addProject, composeFleet, projectAt, removeContainers } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, liveGuestbook, shown, sign } from './lib/guestbook.ts';
import { NO_MINIO, startMinio } from './lib/minio.ts';
import { addAwkwardFiles, NO_RESTIC, putResticOnPath, treeOf } from './lib/restic.ts';

const skip = await enterComposeHost();

test('a project’s backup is restored into a new fleet', { skip }, async (t) => {
  const old = await liveGuestbook(t);
  const backup = hostFile('guestbook.tar.gz');
  await old.must('backup', 'guestbook', '--to', backup);
  await sign(old, 'late');
  await old.fleet.end();

  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', GUESTBOOK);
  await project.firstUp();
  assert.equal(await shown(project), 'one: ', 'no volume of the other fleet is used');
  await project.must('restore', 'guestbook', '--from', backup);
  await sign(project, 'second');
  assert.equal(await shown(project), 'one: first second');
});

/** A one-off container adds the entry `name`, unless the data has it. */
const migrating = (name: string): string =>
  GUESTBOOK_COMPOSE.replace(
    '  sidecar:',
    `    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate:
    image: busybox
    command: sh -c "grep -qs ${name} /entries/all || echo ${name} >> /entries/all"
    volumes: ["entries:/entries"]
  sidecar:`,
  );

test('up after a restore runs the one-off containers, and its snapshot names the older commit', { skip }, async (t) => {
  const project = await liveGuestbook(t, { 'compose.yaml': migrating('v1') });
  await project.commit({ 'compose.yaml': migrating('v2'), ...guestbookPage('two') });
  await project.must('up', 'guestbook');
  await project.must('restore', 'guestbook', '--latest');
  assert.equal(await shown(project), 'two: v1 first');
  await project.must('up', 'guestbook');
  assert.equal(await shown(project), 'two: v1 first v2');
  await project.must('restore', 'guestbook', '--latest', '--with-code');
  assert.equal(await shown(project), 'one: v1 first');
});

test('a project comes back from the bucket on a server that has nothing', {
  skip: skip || NO_MINIO || NO_RESTIC,
}, async (t) => {
  putResticOnPath();
  const old = await liveGuestbook(t);
  const { fleet } = old;
  const minio = await startMinio(t);
  const access = [minio.url, '--key', hostFile('offsite.key'), '--credentials-file', minio.credentialsFile];
  assert.match(await old.must('offsite', 'init', ...access), /with restic/);
  const awkward = join(await old.stateRoot(), 'data/volumes/entries/awkward');
  await addAwkwardFiles(awkward, { isExact: true });
  const tree = treeOf(awkward);
  await old.must('job', 'add', 'guestbook', 'read', '--schedule', '@daily', '--in', 'sidecar', 'cat /entries/all');
  await old.must('offsite', 'backup');

  await endFleet({ fleet: fleet.directory, runtime: fleet.runtime, graceMs: 0 });
  await removeContainers(fleet);
  await docker('system', 'prune', '--all', '--volumes', '--force');
  const root = await old.stateRoot();
  execFileSync('chmod', ['-R', 'u+w', fleet.work]);
  for (const name of await readdir(fleet.work)) await rm(join(fleet.work, name), { recursive: true });
  await assert.rejects(readdir(root), { code: 'ENOENT' });

  const project = projectAt(fleet, 'guestbook', fleet.work);
  await project.must('offsite', 'restore', ...access, '--yes', '--no-setup');
  assert.deepEqual(treeOf(awkward), tree);
  await sign(project, 'second');
  assert.equal(await shown(project), 'one: first second');
  await project.must('job', 'run', 'guestbook', 'read');
  assert.match(await project.must('logs', 'guestbook', 'read'), /first\n.*second/);
});
