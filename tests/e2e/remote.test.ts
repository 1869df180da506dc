import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { copyFileSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeFleet, type Ran } from './lib/fleet.ts';
import { addNotes } from './lib/notes.ts';
import { documentedJobs, NO_SSHD, type Running, startSshd, type Variables } from './lib/sshd.ts';
import { until } from './lib/until.ts';

function ends({ code, out, err }: Ran, expected: number, says: RegExp): void {
  assert.equal(code, expected, out + err);
  assert.match(out + err, says);
}

const hears = (running: Running, says: RegExp): Promise<string> =>
  until(
    () => running.said(),
    (said) => says.test(said),
  );

test('a fleet over ssh', { skip: NO_SSHD }, async (t) => {
  const fleet = await makeFleet(t);
  const notes = await addNotes(fleet);
  const sshd = await startSshd(t);
  const ada = { ...sshd.identity('ada'), IDUNN_FLEET: fleet.directory };
  const pipeline = sshd.identity('github');
  copyFileSync(join(sshd.laptop, 'ada.pub'), sshd.authorizedKeys);
  const start = (as: Variables, ...words: string[]): Running => sshd.start(as, ['idunn', ...words]);
  const idunn = (as: Variables, ...words: string[]): Promise<Ran> => start(as, ...words).ended;
  const access = (...words: string[]): Promise<Ran> => fleet.idunn('access', ...words, '--file', sshd.authorizedKeys);
  const secrets = {
    IDUNN_HOST: sshd.url,
    DEPLOY_KEY: readFileSync(join(sshd.laptop, 'github'), 'utf8').trim(),
    KNOWN_HOSTS: readFileSync(sshd.knownHosts, 'utf8').trim(),
  };

  await t.test('each way not to reach a daemon has its own refusal', async () => {
    ends(await idunn(ada, 'status'), 1, /daemon-unreachable.*\n.*On the server: Run idunn daemon/);
    ends(await idunn(ada, 'status', '--fleet', '$(touch x); y'), 3, /fleet-not-found: on ssh:.*\/\$\(touch x\); y,/);
    ends(await idunn(pipeline, 'status'), 1, /host-login-refused[^]*Permission denied/);
    ends(await idunn({ ...ada, PATH: sshd.laptop }, 'status'), 1, /ssh-missing/);
    renameSync(sshd.knownHosts, `${sshd.knownHosts}.away`);
    ends(await idunn(ada, 'status'), 1, /host-key-untrusted.*is not known/);
    renameSync(`${sshd.knownHosts}.away`, sshd.knownHosts);
    const command = join(sshd.home, '.local/bin/idunn');
    renameSync(command, `${command}.away`);
    ends(await idunn(ada, 'status'), 1, /host-idunn-missing/);
    writeFileSync(command, '#!/bin/sh\necho "idunn-bridge/2 {}"\n', { mode: 0o755 });
    ends(await idunn(ada, 'status'), 1, /host-version-mismatch.*version 2/);
    writeFileSync(command, '#!/bin/sh\nexec yes Welcome\n');
    ends(await idunn(ada, 'status'), 1, /host-answer-unexpected[^]*Welcome/);
    // From here on, every login chatters.
    writeFileSync(command, `#!/bin/sh\nprintf 'Grüße, no line end'\nexec '${command}.away' "$@"\n`);
  });

  let daemon = await fleet.daemon();

  await t.test('the documented jobs deploy with a restricted key, and a failed build fails them', async () => {
    ends(await access('add', 'notes', 'github', join(sshd.laptop, 'github.pub')), 0, /may run idunn up notes/);
    const { github, generic } = documentedJobs();
    const run = { GITHUB_SERVER_URL: 'https://github.test', GITHUB_REPOSITORY: 'ada/notes', GITHUB_RUN_ID: '812' };
    const runner = { ...secrets, ...run, RUNNER_TEMP: sshd.laptop, GITHUB_SHA: await notes.release('one') };
    const before = sshd.connections();
    const deployed = await sshd.start(runner, ['bash', '-e', '-c', github]).ended;
    ends(deployed, 0, /admitted: notes/);
    assert.ok(!deployed.out.includes('\u001b'));
    assert.equal(sshd.connections() - before, 1);
    const who = `(?:login|user):${userInfo().username}/key:github`;
    ends(await idunn(ada, 'history', 'notes'), 0, new RegExp(`${who} +admitted +https://github.test/.*/runs/812`));
    const COMMIT = await notes.release('broken', 'console.error("TS2322: no such type"); process.exit(1);');
    // A person's address, copied into the pipeline: the key's line runs in place of sudo.
    const IDUNN_HOST = sshd.url.replace('ssh:', 'ssh+sudo:');
    const failed = await sshd.start({ ...secrets, IDUNN_HOST, COMMIT, RUN: 'run 813' }, ['sh', '-c', generic]).ended;
    ends(failed, 5, /step-failed[^]*TS2322: no such type/);
    assert.equal(await notes.served(), 'one');
  });

  await t.test(
    'I12: a frozen job fails when it is cancelled, and is followed over a cut and a new daemon',
    async () => {
      await notes.release('two');
      await fleet.idunn('freeze', 'engage', 'notes', '--reason', 'release day');
      const cancelled = start(pipeline, 'up', 'notes');
      await hears(cancelled, /waiting on the freeze/);
      cancelled.child.kill('SIGTERM');
      ends(await cancelled.ended, 4, /look again: +idunn --host ssh:/);
      const again = /look again: +idunn (.*)/.exec(cancelled.said())?.[1]?.split(' ') ?? [];
      ends(await idunn(pipeline, ...again, '--timeout', '1'), 4, /Timed out/);
      const following = start(pipeline, ...again);
      await hears(following, /waiting on the freeze/);
      const before = sshd.connections();
      sshd.cut();
      await hears(following, /the connection to ssh:.* broke; asking again/);
      await until(sshd.connections, (now) => now > before);
      process.kill(daemon, 'SIGKILL');
      await until(
        () => fleet.client.version(),
        ({ ok }) => !ok,
      );
      daemon = await fleet.daemon();
      await fleet.idunn('freeze', 'clear', 'notes');
      ends(await following.ended, 0, /admitted: notes/);
      assert.equal(await notes.served(), 'two');
      assert.equal(new Set((cancelled.said() + following.said()).match(/tx-\w+/g)).size, 1);
    },
  );

  await t.test('a fleet with progress = "stages" gives a restricted key the terminal’s words', async () => {
    const file = join(fleet.directory, 'fleet.toml');
    const older = readFileSync(file, 'utf8');
    writeFileSync(file, `progress = "stages"\n${older}`);
    const deployed = await idunn(pipeline, 'up', 'notes');
    ends(deployed, 0, /^Deploying notes\n[^]*✔ notes is live at/);
    assert.ok(!deployed.out.includes('\u001b'));
    ends(await idunn(pipeline, 'up', 'notes', '--plain'), 0, /unchanged: /);
    writeFileSync(file, older);
    ends(await idunn(pipeline, 'up', 'notes'), 0, /unchanged: /);
  });

  await t.test('a person’s commands work, and none touches the laptop’s files', async () => {
    const files = readdirSync(sshd.laptop);
    const [logs, interrupted] = [start(ada, 'logs', 'notes', '-f'), start(ada, 'logs', 'notes', '-f')];
    await Promise.all([hears(logs, /serving two/), hears(interrupted, /serving two/)]);
    // Ctrl-C reaches ssh too.
    process.kill(-(interrupted.child.pid ?? assert.fail()), 'SIGINT');
    assert.doesNotMatch((await interrupted.ended).err, /Error/);
    sshd.cut();
    ends(await logs.ended, 1, /host-lost/);
    ends(await idunn(ada, 'rollback', 'notes', '--reason', `it's "$HOME"; \`id\``), 0, /admitted/);
    assert.equal(await notes.served(), 'one');
    ends(await fleet.idunn('history', 'notes'), 0, /rollback.*it's "\$HOME"; `id`/);
    ends(await sshd.start(ada, ['idunn', 'secret', 'set', 'notes', 'TOKEN'], 'a value').ended, 0, /TOKEN/);
    const bytes = randomBytes(4 * 1024 * 1024);
    const summed = await sshd.start(ada, ['idunn', 'exec', 'notes', '--', '/usr/bin/sha256sum'], bytes).ended;
    ends(summed, 0, new RegExp(createHash('sha256').update(bytes).digest('hex')));
    const refused = await idunn(ada, 'backup', '--reason', "Ada's $day", '--fleet');
    ends(refused, 3, /command-not-remote/);
    // The line that it offers works as it stands, where idunn is on the PATH.
    const line = /on the server: (.*)/.exec(refused.err)?.[1]?.replace('idunn --fleet', '~/.local/bin/$&') ?? '';
    ends(await sshd.start({}, ['sh', '-c', line]).ended, 0, /backed up/);
    ends(await fleet.idunn('history'), 0, /Ada's \$day/);
    ends(await idunn(ada, 'down', 'notes'), 0, /is down/);
    assert.deepEqual(readdirSync(sshd.laptop), files);
  });

  await t.test('a key ends with its service, until it is added again', async () => {
    ends(await fleet.idunn('remove', 'notes', '--confirm', 'notes', '--no-backup'), 0, /removal left/);
    ends(await idunn(pipeline, 'up', 'notes'), 3, /The key github ended/);
    ends(await access('add', 'notes', 'github', join(sshd.laptop, 'github.pub')), 0, /may run idunn up notes/);
    const again = await idunn(pipeline, 'up', 'notes');
    assert.doesNotMatch(again.out + again.err, /access-denied/);
  });

  await t.test('a key that is removed logs in no more, and the other lines stay', async () => {
    ends(await access('remove', 'github'), 0, /is removed/);
    assert.equal(readFileSync(sshd.authorizedKeys, 'utf8'), readFileSync(join(sshd.laptop, 'ada.pub'), 'utf8'));
    ends(await idunn(pipeline, 'up', 'notes'), 1, /host-login-refused/);
  });
});
