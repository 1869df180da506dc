import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import type { BackupAnswer, Backups } from '@idunn/client';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

/** The volume remembers a digest of its first key, and opens with no other. */
const START = `#!/bin/sh
[ -e /data/digest ] || echo "$KEY" | sha256sum > /data/digest
[ "$(echo "$KEY" | sha256sum)" = "$(cat /data/digest)" ] || exit 1
printf "$KEY" > /tmp/index.html
exec httpd -f -h /tmp
`;

const COMPOSE = `services:
  web:
    image: busybox
    init: true
    command: /start
    environment: { KEY: "\${SERVICE_PASSWORD_DATA}" }
    ports: ["8080:80"]
    volumes: ["data:/data", "./start:/start:ro"]
volumes: { data: {} }
`;

test('a backup holds the generated key of its data, and a restore brings it back', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'safe', { 'compose.yaml': COMPOSE, start: START });
  // A file with Coolify's variables publishes its ports as they are, so no route holds a request until the app listens.
  const read = async (): Promise<string> => (await fetch('http://127.0.0.1:8080')).text();
  const page = (): Promise<string> => until(() => read().catch(() => ''), Boolean);
  await project.firstUp();
  const first = await page();
  const { file } = JSON.parse(await project.must('backup', 'safe', '--json')) as BackupAnswer;
  assert.ok(!gunzipSync(await readFile(file)).includes(first));

  await project.must('remove', 'safe', '--delete-state', '--confirm', 'safe', '--no-backup');
  await project.firstUp();
  const second = await page();
  assert.notEqual(second, first);
  await project.must('restore', 'safe', '--from', file);
  assert.equal(await page(), first);

  const { backups } = JSON.parse(await project.must('backup', 'safe', '--list', '--json')) as Backups;
  await project.must('restore', 'safe', '--from', backups.find(({ kind }) => kind === 'replaced')?.file ?? '');
  assert.equal(await page(), second);

  // Another key cannot decrypt the backup's value, so the data would not open.
  await project.must('secret', 'rotate', '--key');
  const { code, out, err } = await project.idunn('restore', 'safe', '--from', file);
  assert.notEqual(code, 0);
  assert.match(out + err, /--accept no-restore:SERVICE_PASSWORD_DATA/);
  assert.equal(await page(), second);
});
