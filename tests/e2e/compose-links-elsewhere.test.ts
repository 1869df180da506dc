import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_ON_AGENT, addAgent } from './lib/compose-agent.ts';
import { docker, enterComposeHost, hostFile } from './lib/compose-host.ts';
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

test('projects that share a network move to an agent together', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  const agent = await addAgent(t, fleet, { keepsEngine: true });
  await fleet.daemon();
  const [db, app] = [
    await addProject(fleet, 'store', store('one')),
    await addProject(fleet, 'shop', shop(write('start'))),
  ];
  await db.must('up', 'store', ...WITHOUT_WEBSITE);
  await app.must('up', 'shop', ...SHARING);

  const move = () => app.idunn('move', 'shop', 'raven', '--yes');
  let moved = await move();
  while (await agent.allow(moved)) moved = await move();
  assert.equal(moved.code, 0, moved.err + moved.out);
  assert.match(moved.err + moved.out, /store moves too/);
  assert.equal(await rowsSeenBy(app), 'start start');
  assert.equal(
    (await docker('network', 'ls')).match(/idunnshared_/g)?.length,
    1,
    'the old machine has removed its own',
  );
});
