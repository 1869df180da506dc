// One file or volume of a Compose project comes back, and what was written elsewhere stays.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import * as schemas from '@idunn/schemas';
import { ALL_ON_AGENT, addAgent } from './lib/compose-agent.ts';
import { docker, enterComposeHost, noImages } from './lib/compose-host.ts';
import { clusterOf, databaseService, INIT_SQL, sql } from './lib/compose-postgres.ts';
import { addProject, composeFleet, type Project } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, shown, sign, whenShown } from './lib/guestbook.ts';
import { blocksOf } from './lib/page.ts';

const skip = ALL_ON_AGENT ? 'this test plays the agent’s owner itself' : await enterComposeHost();

const MOUNTS = '["entries:/entries", "uploads:/uploads", "./media:/media", "../shared:/shared", "db:/db"]';
const FILES = {
  ...GUESTBOOK,
  'compose.yaml': GUESTBOOK_COMPOSE.replace(
    /\S+\nvolumes:.*/,
    `${MOUNTS}\nvolumes: { entries: {}, uploads: {}, db: {} }`,
  ),
};

async function inSidecar(project: Project, line: string): Promise<string> {
  const { sidecar } = await project.containers();
  return (await docker('exec', sidecar?.id ?? '', 'sh', '-c', line)).trim();
}

async function liveShop(t: test.TestContext, isOnAgent: boolean): Promise<Project> {
  const fleet = await composeFleet(t);
  const agent = isOnAgent ? await addAgent(t, fleet) : null;
  await fleet.daemon();
  const project = await addProject(fleet, 'shop', FILES);
  const up = ['up', 'shop', '--yes', '--allow-root', '--website', 'web:80', ...(agent ? ['--machine', 'raven'] : [])];
  await agent?.allow(await project.idunn(...up));
  await project.must(...up);
  await sign(project, 'first');
  await inSidecar(
    project,
    'cd /uploads; echo photo > invoice.pdf; chown 33:34 *; chmod 640 *; touch -d "2020-01-01 00:00:00" *; ' +
      'echo logo > /media/logo; echo note > /shared/note; echo old > /db/WiredTiger; echo old > /db/table.wt',
  );
  return project;
}

async function followGuide(project: Project): Promise<void> {
  const guide = await readFile(new URL('../../docs/guides/restore-files.md', import.meta.url), 'utf8');
  for (const block of blocksOf(guide).filter((one) => one.kind === 'command')) {
    const output = await project.must(...block.words.slice(1));
    for (const text of block.output.flatMap((line) => line.split('…')))
      assert.ok(output.includes(text), `${text} is not in:\n${output}`);
  }
}

const STATUS = 'stat -c "%u %g %a %Y" /uploads/invoice.pdf; cat /uploads/invoice.pdf';

for (const [place, isOnAgent] of [
  ['', false],
  [' on an agent', true],
] as const) {
  test(`a deleted upload and a ruined volume come back from a snapshot${place}`, { skip }, async (t) => {
    const project = await liveShop(t, isOnAgent);
    const before = await inSidecar(project, STATUS);
    await project.commit(guestbookPage('two'));
    await project.must('up', 'shop');
    await project.drained();
    await sign(project, 'second');
    await inSidecar(
      project,
      'rm /uploads/invoice.pdf /media/logo; echo newer > /uploads/newer; echo newer > /db/table.wt',
    );

    const top = schemas.backupContents.parse(JSON.parse(await project.must('backup', 'shop', '--files', '--json')));
    assert.match(top.file, /\.parts$/);
    assert.deepEqual(
      top.entries.map(({ path }) => path),
      ['db', 'entries', 'uploads', '../shared', './media'],
    );

    const restore = ['restore', 'shop', '--from', top.file, '--path'];
    const containers = await project.containers();
    await followGuide(project);
    await project.must(...restore, './media', '--missing');
    assert.equal(await inSidecar(project, `${STATUS} /media/logo`), `${before}\nlogo`);
    const beside = JSON.parse(await project.must(...restore, 'entries', '--beside', '--json'));
    assert.equal(await readFile(join(schemas.copiedFromBackup.parse(beside).location, 'all'), 'utf8'), 'first\n');
    const torn = await project.idunn(...restore, 'db/table.wt');
    assert.ok(torn.code !== 0 && torn.err.includes('Restore all of db instead'), torn.err);
    assert.deepEqual(await project.containers(), containers, 'nothing was stopped');
    assert.equal(await shown(project), 'two: first second');

    const versionOf = async () => JSON.parse(await project.must('status', 'shop', '--json')).targets[0].data;
    const version = await versionOf();
    const replaced = await project.must(...restore, 'entries');
    assert.match(replaced, /done: entries of shop is restored/);
    await whenShown(project, 'two: first');
    const kept = /kept in (\/\S+)/.exec(replaced)?.[1] ?? '';
    assert.equal(await readFile(join(kept, 'entries/all'), 'utf8'), 'first\nsecond\n');
    assert.equal(await inSidecar(project, 'cat /uploads/newer /db/table.wt'), 'newer\nnewer');
    assert.ok(version.revision);
    assert.deepEqual(await versionOf(), version, 'files do not change the version of the data');

    await project.must(...restore, 'db');
    assert.equal(await inSidecar(project, 'cat /uploads/newer /db/table.wt'), 'newer\nold');
    assert.notDeepEqual(await versionOf(), version, 'a database of the earlier commit does');
    await project.commit(guestbookPage('three'));
    await project.must('up', 'shop');
    assert.equal(await shown(project), 'three: first');
    assert.ok((await project.must('doctor', '--disk')).includes(kept), 'doctor names what can be deleted');
    const root = join(kept, '..');
    assert.ok(existsSync(join(kept, 'entries')));
    assert.deepEqual(
      (await readdir(root)).filter((name) => /draft|restoring/.test(name)),
      [],
    );
  });
}

test('a dropped table comes back with PostgreSQL’s volume', { skip: skip || noImages('postgres:17') }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const web = GUESTBOOK_COMPOSE.slice(0, GUESTBOOK_COMPOSE.indexOf('  sidecar:'));
  const compose = web + databaseService('17').replace(/^volumes:.*/ms, 'volumes: { entries: {}, db: {} }\n');
  const project = await addProject(fleet, 'shop', { ...GUESTBOOK, 'compose.yaml': compose, 'init.sql': INIT_SQL });
  await project.firstUp();
  const before = await clusterOf(project);
  await project.must('backup', 'shop');
  await sql(project, 'DROP TABLE goods CASCADE');
  await sign(project, 'later');

  assert.doesNotMatch(await project.must('restore', 'shop', '--latest', '--path', 'db'), /warning/);
  assert.deepEqual(await clusterOf(project), before);
  assert.equal(await shown(project), 'one: later');
});
