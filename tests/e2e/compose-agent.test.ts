// A project on a machine with an agent. The daemon sees neither the engine's socket nor that machine's files.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ALL_ON_AGENT, addAgent } from './lib/compose-agent.ts';
import { docker, enterComposeHost, rebootHost } from './lib/compose-host.ts';
import { addProject, composeFleet, inEngine } from './lib/compose-project.ts';
import type { Ran } from './lib/fleet.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, shown, sign, whenShown } from './lib/guestbook.ts';
import { until } from './lib/until.ts';

const skip = ALL_ON_AGENT ? 'this test plays the agent’s owner itself' : await enterComposeHost();

const PIN = 'pin-of-the-guestbook';
const COMPOSE = GUESTBOOK_COMPOSE.replace(
  'command: sleep 1d',
  'command: httpd -f -h /entries\n    ports: ["127.0.0.1:9090:80"]\n    environment: [PIN]',
).replace('build: ./web', 'build: ./web\n    environment: [PIN, GREETING]');
const PATIENTLY = { limitMs: 90_000, againMs: 250 };

test('a project on an agent', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  const agent = await addAgent(t, fleet);
  const daemonPid = await fleet.daemon();
  const files = { ...GUESTBOOK, 'compose.yaml': COMPOSE, '.gitignore': '.env', '.env': `PIN=${PIN}\n` };
  const project = await addProject(fleet, 'guestbook', files);
  const first = ['up', 'guestbook', '--yes', '--allow-root', '--website', 'web:80', '--plain-ports'];
  const otherPort = async (): Promise<string> => (await fetch('http://127.0.0.1:9090/all')).text();
  const sidecar = async () => (await project.containers())['sidecar'] ?? assert.fail('no sidecar');
  const whenPrinted = (pattern: RegExp, ...words: string[]): Promise<Ran> =>
    until(
      () => project.idunn(...words),
      ({ out }) => pattern.test(out),
      PATIENTLY,
    );
  async function refused(pattern: RegExp, ...words: string[]): Promise<Ran> {
    const ran = await project.idunn(...words);
    assert.notEqual(ran.code, 0, ran.out);
    assert.match(ran.err + ran.out, pattern);
    return ran;
  }

  await refused(/no Docker answers/, ...first);
  await refused(/No machine with an agent is called crow/, ...first, '--machine', 'crow');
  assert.ok(
    await agent.allow(await refused(/the target guestbook, the power compose/, ...first, '--machine', 'raven')),
  );
  await refused(/--allow-root/, 'up', 'guestbook', '--yes', '--website', 'web:80', '--machine', 'raven');
  assert.equal(existsSync(join(agent.home, 'agent/pushes/guestbook')), false);
  await project.must(...first, '--machine', 'raven');
  await sign(project, 'first');

  await t.test('its other port, status, exec, verify and doctor work', async () => {
    assert.equal(await otherPort(), 'first\n');
    assert.match(await project.must('status', 'guestbook'), /sidecar +.*running/);
    assert.ok(await agent.allow(await refused(/the power exec/, 'exec', 'guestbook', '--', 'true')));
    assert.match(await project.must('exec', 'guestbook', 'sidecar', '--', 'ps'), /httpd -f -h \/entries/);
    await project.must('verify', 'guestbook');
    assert.match((await project.idunn('doctor', '--json')).out, /"driver compose",\s*"verdict":\s*"good"/);
    await refused(/guestbook is on raven/, 'up', 'guestbook', '--machine', 'crow');
  });

  await t.test('a broken commit fails on the copy, and a good one replaces only what has changed', async () => {
    const before = await sidecar();
    await project.commit({ 'compose.yaml': COMPOSE.replace('build: ./web', 'build: ./web\n    command: "false"') });
    await refused(/web exited with code 1/, 'up', 'guestbook');
    await project.commit({ 'compose.yaml': COMPOSE, ...guestbookPage('two') });
    t.diagnostic(await project.must('up', 'guestbook'));
    assert.equal(await shown(project), 'two: first');
    await project.must('rollback', 'guestbook');
    assert.equal(await shown(project), 'one: first');
    assert.deepEqual(await sidecar(), before);
  });

  await t.test('a path of the machine needs its owner’s grant as well as the operator’s', async () => {
    const path = join(fleet.work, 'it’s a file');
    await writeFile(path, 'of the machine');
    await project.commit({ 'compose.yaml': COMPOSE.replace('/entries"]', `/entries", "${path}:/www/index.html:ro"]`) });
    const up = ['up', 'guestbook', '--grant', `host-path:${path}:ro`];
    assert.ok(await agent.allow(await refused(/raven has not allowed host-path:/, ...up)));
    await project.must(...up);
    assert.equal(await shown(project), 'of the machine: first');
  });

  await t.test('a commit may drop a grant that the owner has withdrawn, and a variable can be set', async () => {
    await writeFile(agent.file, (await readFile(agent.file, 'utf8')).replace(/^guestbook = .*/m, ''));
    await project.commit({ 'compose.yaml': COMPOSE });
    await project.must('up', 'guestbook');
    await project.must('env', 'set', 'guestbook', 'GREETING=hello');
    assert.match(await project.must('exec', 'guestbook', '--', 'env'), /^GREETING=hello$/m);
    assert.equal(await shown(project), 'two: first');
  });

  await t.test('a backup is tried and restored there', async () => {
    const { file } = JSON.parse((await project.idunn('backup', 'guestbook', '--json')).out);
    assert.ok(file.startsWith(agent.home), file);
    await project.must('backup', 'guestbook', '--try', file);
    await sign(project, 'second');
    await project.must('restore', 'guestbook', '--from', file);
    await whenShown(project, 'two: first');
  });

  await t.test('the charts have its memory', async () => {
    await whenPrinted(/"memoryBytes":\s*[1-9]/, 'status', 'guestbook', '--json');
  });

  await t.test('it outlives the agent and the daemon, and a new agent tends it alone', async () => {
    const before = await project.containers();
    const processes = async (): Promise<string> => docker('exec', (await sidecar()).id, 'ps');
    const command = project.idunn('exec', 'guestbook', 'sidecar', '--', 'sleep', '1h');
    await until(processes, (text) => text.includes('sleep 1h'), PATIENTLY);
    await agent.stop('SIGKILL');
    assert.notEqual((await command).code, 0);
    await whenPrinted(/"health":\s*"unknown"/, 'status', 'guestbook', '--json');
    assert.equal(await otherPort(), 'first\n');
    await agent.start();
    await until(processes, (text) => !text.includes('sleep 1h'), PATIENTLY);
    const { id, startedAt } = await sidecar();
    await docker('exec', id, 'sh', '-c', 'echo "the pin is $PIN" > /proc/1/fd/1');
    assert.ok(!(await whenPrinted(/the pin is \S/, 'logs', 'guestbook', 'sidecar')).out.includes(PIN));
    process.kill(daemonPid, 'SIGKILL');
    await docker('kill', id);
    await until(sidecar, (now) => now.state === 'running' && now.startedAt !== startedAt, PATIENTLY);
    await fleet.daemon();
    assert.equal(await shown(project), 'two: first');
    assert.deepEqual((await project.containers())['web'], before['web']);
  });

  await t.test('it comes back after a reboot', async () => {
    await rebootHost([fleet.runtime]);
    await fleet.daemon();
    await whenShown(project, 'two: first');
    await until(
      () => otherPort().catch(String),
      (text) => text === 'first\n',
      PATIENTLY,
    );
  });

  await t.test('without its powers it is not deployed, but can be removed', async () => {
    const root = await project.stateRoot();
    await writeFile(agent.file, (await readFile(agent.file, 'utf8')).replace(/^powers = .*/m, ''));
    await refused(/agent-not-granted/, 'up', 'guestbook');
    await project.must('remove', 'guestbook', '--confirm', 'guestbook', '--no-backup', '--delete-state');
    assert.deepEqual([await inEngine(fleet, 'container'), await inEngine(fleet, 'network')], [[], []]);
    assert.equal(existsSync(join(root, 'data')), false);
  });
});
