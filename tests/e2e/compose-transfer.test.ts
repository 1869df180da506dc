// What the page asks about a project on an agent: the facts of its database, a download and an upload.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { type IncomingMessage, request } from 'node:http';
import { basename, dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import type { Backups } from '@idunn/client';
import { ALL_ON_AGENT, addAgent } from './lib/compose-agent.ts';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, sign, whenShown } from './lib/guestbook.ts';

const skip = ALL_ON_AGENT ? 'this test plays the agent’s owner itself' : await enterComposeHost();

/** Idunn runs nothing in the container, so it need only look like the official image. */
const FILES = {
  ...GUESTBOOK,
  'db/Dockerfile': 'FROM busybox\nENV MARIADB_VERSION=1:11.4.2+maria\nCMD ["sleep", "1d"]\n',
  'compose.yaml': GUESTBOOK_COMPOSE.replace(
    /sidecar:.*(?=\nvolumes:)/s,
    `mariadb:
    build: ./db
    init: true
    environment: [MARIADB_USER=guest, MARIADB_PASSWORD=of-the-guest, MARIADB_DATABASE=book]
    volumes: ["entries:/var/lib/mysql"]`,
  ),
};

test('a project on an agent tells of its database, and its backup in parts goes out and comes back', {
  skip,
}, async (t) => {
  const fleet = await composeFleet(t);
  const agent = await addAgent(t, fleet);
  await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', FILES);
  const up = ['up', 'guestbook', '--yes', '--allow-root', '--website', 'web:80', '--machine', 'raven'];
  await agent.allow(await project.idunn(...up));
  await project.must(...up);
  await sign(project, 'first');
  async function send(path: string, body?: object): Promise<Buffer> {
    const headers = { 'content-type': Buffer.isBuffer(body) ? 'application/octet-stream' : 'application/json' };
    const place = { socketPath: fleet.client.socket, path: `/v1/targets/guestbook/${path}` };
    const sent = request({ ...place, ...(body && { method: 'POST', headers }) });
    sent.end(Buffer.isBuffer(body) ? body : JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    return buffer(response);
  }
  const ask = async (path: string, body?: object) => JSON.parse(String(await send(path, body)));

  const [{ bytes, ...facts }] = (await ask('databases')).databases;
  const login = { host: 'mariadb', port: 3306, user: 'guest', database: 'book', hasPassword: true };
  assert.deepEqual(facts, { name: 'mariadb', kind: 'mariadb', version: '11.4.2', ...login });
  assert.ok(bytes > 0);
  assert.equal((await ask('databases/password', { name: 'mariadb' })).password, 'of-the-guest');

  await project.commit(guestbookPage('two'));
  await project.must('up', 'guestbook');
  await sign(project, 'second');
  const file = basename(((await ask('backups')) as Backups).backups[0]?.file ?? '');
  assert.match(file, /\.parts$/);
  const { refusal } = await ask('backups/download', { file });
  assert.equal(refusal.code, 'agent-not-granted');
  await writeFile(agent.file, (await readFile(agent.file, 'utf8')).replace(/^powers = .*/m, refusal.detail.lines[0]));
  const prepared = await ask('backups/download', { file });
  assert.ok(prepared.ticket, JSON.stringify(prepared));
  const archive = await send(`backups/download?ticket=${prepared.ticket}`);

  const upload = `backups/upload?upload=one&size=${archive.length}`;
  await ask(`${upload}&offset=0`, archive.subarray(0, 100));
  const kept = await ask(`${upload}&offset=100`, archive.subarray(100));
  assert.ok(kept.file?.startsWith(agent.home), JSON.stringify(kept));
  // The upload has the time of its original, and must not pass for the service's newest backup.
  await rm(join(dirname(kept.file), file), { recursive: true });
  const newest = await fleet.client.tryBackup({ target: 'guestbook' });
  assert.notEqual(newest.ok && newest.value.file, kept.file);
  await project.must('restore', 'guestbook', '--from', kept.file, '--with-code');
  await whenShown(project, 'one: first');
});
