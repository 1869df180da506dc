import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Answer, ChangeSettingsRequest } from '@idunn/client';
import { NO_SSHD, sshServer } from '@idunn/drivers/testing';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE } from './lib/guestbook.ts';
import { until } from './lib/until.ts';

const skip = (await enterComposeHost()) || NO_SSHD;

const LIMITED = '    deploy: { resources: { limits: { memory: 32M, cpus: "1" } } }\n    command:';
const valueOf = <T>(answer: Answer<T>): T => (answer.ok ? answer.value : assert.fail(JSON.stringify(answer.refusal)));

test('a pushed project gets its settings, and is deleted', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const files = { ...GUESTBOOK, 'compose.yaml': GUESTBOOK_COMPOSE.replace('    command:', LIMITED) };
  const project = await addProject(fleet, 'guestbook', files);
  await project.firstUp();
  const settings = async () => valueOf(await fleet.client.settings('guestbook'));
  const change = async (edit: Omit<ChangeSettingsRequest, 'digest'>) =>
    fleet.client.changeSettings('guestbook', { ...edit, digest: (await settings()).digest });

  const server = await sshServer(t, join(fleet.work, 'sshd'));
  const origin = server.url + project.repository;
  const unknown = await change({ repository: { origin } });
  const { deployKey, hostKey } = Object(unknown.ok || unknown.refusal.detail) as Record<
    'deployKey' | 'hostKey',
    string
  >;
  await server.authorize(deployKey);
  const other = await addProject(fleet, 'other', { 'README.md': 'Another history' });
  execFileSync('git', ['fetch', '--quiet', other.repository, 'main:other'], { cwd: project.repository });
  const unrelated = { repository: { origin, hostKey, branch: 'other' } };
  assert.match(JSON.stringify(await change(unrelated)), /minimum-revision-unproven/);
  valueOf(await change({ repository: { origin, hostKey } }));
  assert.match(JSON.stringify(await change(unrelated)), /minimum-revision-unproven/);
  assert.equal(valueOf(await change({ deployOnPush: true })).deployment, null);

  const before = await project.containers();
  const limits = [{ container: 'sidecar', memoryBytes: 2 ** 26, cpuMillis: 500 }];
  const { deployment } = valueOf(await change({ limits, healthPath: '/index.html' }));
  const { result } = await until(
    async () => valueOf(await fleet.client.transaction(deployment?.transaction ?? '')),
    (transaction) => transaction.result !== null,
    { limitMs: 180_000, againMs: 500 },
  );
  assert.equal(result?.outcome, 'admitted', JSON.stringify(result));
  const after = await project.containers();
  const format = '--format={{.HostConfig.Memory}} {{.HostConfig.NanoCpus}}';
  assert.equal((await docker('inspect', format, after['sidecar']?.id ?? '')).trim(), '67108864 500000000');
  assert.equal(after['web']?.id, before['web']?.id);
  assert.equal((await settings()).live?.healthPath, '/index.html');

  const root = await project.stateRoot();
  valueOf(await fleet.client.deleteApp('guestbook', { deleteState: true }));
  assert.deepEqual([await project.containers(), existsSync(root)], [{}, false]);
});

test('a project gets a shared variable only when it is given one, and follows its watch paths', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const compose = GUESTBOOK_COMPOSE.replace('    command:', '    environment: { MAIL: "${MAIL:-none}" }\n    command:');
  const project = await addProject(fleet, 'guestbook', { ...GUESTBOOK, 'compose.yaml': compose });
  const mail = async () =>
    (await docker('exec', (await project.containers())['sidecar']?.id ?? '', 'sh', '-c', 'echo $MAIL')).trim();
  await project.must('env', 'set', '--shared', 'MAIL=quince-one', '--secret');
  await project.firstUp();
  assert.equal(await mail(), 'none');
  await project.must('env', 'set', 'guestbook', 'MAIL', '--from-shared', '--no-restart');
  await project.must('env', 'set', '--shared', 'MAIL=quince-two');
  assert.equal(await mail(), 'quince-two');

  const server = await sshServer(t, join(fleet.work, 'sshd'));
  const { credentials } = valueOf(await fleet.client.makeGitKey({ scope: new URL(server.url).host }));
  await server.authorize(credentials[0]?.publicKey ?? '');
  const repository = ['--repository', server.url + project.repository, '--host-key', server.hostKey];
  const head = await project.commit({ 'README.md': 'No container has this.' });
  await project.must('edit', 'guestbook', ...repository, '--deploy-on-push', '--watch-paths', 'web');
  const { targets } = await until(
    async () => valueOf(await fleet.client.status('guestbook')),
    (status) => status.targets[0]?.poll?.head === head,
  );
  assert.equal(targets[0]?.poll?.skipped?.changedFiles, 1);
});
