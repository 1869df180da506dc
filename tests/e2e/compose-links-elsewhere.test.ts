import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ALL_ON_AGENT, addAgent } from './lib/compose-agent.ts';
import { enterComposeHost, hostFile } from './lib/compose-host.ts';
import { addProject, composeFleet, projectAt, removeContainers } from './lib/compose-project.ts';
import { IDUNN } from './lib/fleet.ts';
import { fetchIn, rowsSeenBy, SHARING, shop, store, write } from './lib/linked-projects.ts';
import { NO_MINIO, startMinio } from './lib/minio.ts';
import { lacksRelease, releasedCommand } from './lib/released.ts';

const skip = (await enterComposeHost()) || (ALL_ON_AGENT && 'these tests choose their machines themselves');
const WITHOUT_WEBSITE = ['--yes', '--allow-root', '--website', 'none'];

test('a database that the last release started is shared as it runs, but not with a staging', {
  skip: skip || lacksRelease('6cc5d56c'),
}, async (t) => {
  const fleet = await composeFleet(t);
  fleet.command = releasedCommand('6cc5d56c');
  await fleet.daemon();
  const db = await addProject(fleet, 'store', store('one'));
  const app = await addProject(fleet, 'shop', shop(`${write('first')} || true`));
  await db.must('up', 'store', ...WITHOUT_WEBSITE);
  const { database } = await db.containers();

  fleet.command = IDUNN;
  await db.must('upgrade');
  await app.must('up', 'shop', ...SHARING);
  assert.equal(await rowsSeenBy(app), 'first');
  assert.equal((await db.containers())['database']?.startedAt, database?.startedAt);

  assert.match(
    await app.must('ladder', 'add', 'staging', '--service', 'shop'),
    /stay with production: shared-network:backend/,
  );
  const staging = projectAt(fleet, 'shop-staging', app.repository);
  assert.match(await fetchIn(staging, 'web', 'http://database'), /bad address/);
  assert.equal(await rowsSeenBy(app), 'first');
});

test('an app brings its database along to another server', { skip: skip || NO_MINIO }, async (t) => {
  const lost = await composeFleet(t);
  await lost.daemon();
  const [db, app] = [
    await addProject(lost, 'store', store('one')),
    await addProject(lost, 'shop', shop(write('start'))),
  ];
  await db.must('up', 'store', ...WITHOUT_WEBSITE);
  await app.must('up', 'shop', ...SHARING);
  const minio = await startMinio(t);
  const access = [minio.url, '--key', hostFile('links.key'), '--credentials-file', minio.credentialsFile];
  await app.must('offsite', 'init', ...access);
  await app.must('offsite', 'backup');
  await lost.end();
  await removeContainers(lost);

  const fleet = await composeFleet(t);
  await fleet.daemon();
  const restored = projectAt(fleet, 'shop', fleet.work);
  await restored.must('offsite', 'restore', ...access, '--service', 'shop', '--yes', '--no-setup');
  assert.equal(await rowsSeenBy(restored), 'start start');
});

test('a move takes in the projects that share a network, and asks about a folder that stays behind', {
  skip,
}, async (t) => {
  const fleet = await composeFleet(t);
  await addAgent(t, fleet, { keepsEngine: true });
  await fleet.daemon();
  const [db, app] = [
    await addProject(fleet, 'store', store('one')),
    await addProject(fleet, 'shop', shop(write('start'))),
  ];
  const media = join(fleet.work, 'media');
  await mkdir(media);
  await db.commit({ 'compose.override.yaml': `services: { database: { volumes: ["${media}:/media"] } }` });
  await db.must('up', 'store', ...WITHOUT_WEBSITE, '--grant', `host-path:${media}`);
  await app.must('up', 'shop', ...SHARING);

  const asked = await app.idunn('move', 'shop', 'raven', '--yes');
  assert.ok(asked.code !== 0 && asked.err.includes(`--accept leave:${media}`), asked.err + asked.out);

  // The agent's owner has allowed nothing, so the command only shows what would move.
  const { out, err } = await app.idunn('move', 'shop', 'raven', '--yes', '--accept', `leave:${media}`);
  assert.match(err + out, /store moves too, because it shares a network with shop/);
  assert.match(err + out, /--allow targets=store,shop/);
});
