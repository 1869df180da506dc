// One file or volume of a Compose project comes back, and what was written elsewhere stays.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import * as schemas from '@idunn/schemas';
import { ALL_ON_AGENT, addAgent } from './lib/compose-agent.ts';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet, type Project } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, shown, sign, whenShown } from './lib/guestbook.ts';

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
    'cd /uploads; echo photo > "a é.jpg"; chown 33:34 a*; chmod 640 a*; touch -d "2020-01-01 00:00" a*; ' +
      'echo logo > /media/logo; echo note > /shared/note; echo old > /db/WiredTiger; echo old > /db/table.wt',
  );
  return project;
}

const STATUS = 'stat -c "%u %g %a %Y" /uploads/a*; cat /uploads/a*';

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
    await inSidecar(project, 'rm /uploads/a* /media/logo; echo newer > /uploads/newer; echo newer > /db/table.wt');

    const top = schemas.backupContents.parse(JSON.parse(await project.must('backup', 'shop', '--files', '--json')));
    assert.match(top.file, /\.parts$/);
    assert.deepEqual(
      top.entries.map(({ path }) => path),
      ['db', 'entries', 'uploads', '../shared', './media'],
    );
    assert.match(await project.must('backup', 'shop', '--files', 'uploads/'), /missing +uploads\/a é\.jpg/);

    const restore = ['restore', 'shop', '--from', top.file, '--path'];
    const containers = await project.containers();
    assert.match(await project.must(...restore, 'uploads/a é.jpg'), /brought back 1 file/);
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
    const kept = /kept in (\S+)/.exec(replaced)?.[1] ?? '';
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
    const root = join(kept, '..');
    assert.ok(existsSync(join(kept, 'entries')));
    assert.deepEqual(
      (await readdir(root)).filter((name) => /draft|restoring/.test(name)),
      [],
    );
  });
}
