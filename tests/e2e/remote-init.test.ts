import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeFleet } from './lib/fleet.ts';
import { NO_RESTIC, putResticOnPath } from './lib/restic.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';

putResticOnPath();

test('a repository that remembers its server', { skip: NO_SSHD }, async (t) => {
  const fleet = await makeFleet(t);
  const sshd = await startSshd(t);
  const { IDUNN_HOST: host = '', ...ada } = sshd.identity('ada');
  copyFileSync(join(sshd.laptop, 'ada.pub'), sshd.authorizedKeys);
  await fleet.daemon();
  const git = (...words: string[]) =>
    execFileSync('git', ['-c', 'user.name=Ada', '-c', 'user.email=ada@example.org', ...words], {
      cwd: sshd.laptop,
      encoding: 'utf8',
    }).trim();
  const says = async (words: string, expected: RegExp, code = 0, variables = {}): Promise<string> => {
    const { code: ended, out, err } = await sshd.start({ ...ada, ...variables }, ['idunn', ...words.split(' ')]).ended;
    assert.equal(ended, code, out + err);
    assert.match(out + err, expected);
    return out;
  };
  const publish = (text: string): void => {
    writeFileSync(join(sshd.laptop, 'index.html'), text);
    git('add', 'index.html');
    git('commit', '--quiet', '--message', text);
  };
  const binding = join(fleet.directory, 'bindings/site.toml');
  const served = async () =>
    (await fetch(`http://127.0.0.1:${/port = (\d+)/.exec(readFileSync(binding, 'utf8'))?.[1]}`)).text();
  git('init', '--quiet', '--initial-branch=main');
  publish('one');
  const init = `init --target site --host ${host} --fleet ${fleet.directory}`;

  await t.test('init writes the recipe here and the binding there, and --print neither', async () => {
    await says(`${init} --print`, /push = true/);
    await says(init.replace(/:\d+/, ':1'), /host-unreachable/, 1);
    assert.ok(!existsSync(binding) && !existsSync(join(sshd.laptop, 'deployment')));
    assert.doesNotMatch(git('config', '--local', '--list'), /idunn/);
    await says(init, /wrote .*my laptop.*recipe\.toml\n.*site\.toml on the server[^]* {2}idunn up site\n/);
    assert.equal(git('config', 'idunn.host'), host);
    assert.equal(JSON.parse(await says('init --json', /./)).unchanged.length, 2);
  });

  await t.test('try pushes the commit, and the server builds it with the recipe that is here', async () => {
    await says('try', /site works[^]*git add[^]* {2}idunn up site\n/);
  });

  await t.test('a plain up pushes the newest commit, but not without the remembered server', async () => {
    git('add', 'deployment');
    publish('two');
    await says('up', /Pushing/);
    assert.equal(await served(), 'two');
    publish('three');
    git('config', '--unset', 'idunn.host');
    await says(`up --host ${host} --fleet ${fleet.directory}`, /already[^]*HEAD is not pushed/);
    git('config', 'idunn.host', host);
    await says('up site', /Pushing/);
    assert.equal(await served(), 'three');
    publish('four');
    await says('up site ghostlight', /Pushing \w+ to site/);
    assert.equal(await served(), 'four');
  });

  await t.test('a clone that is behind deploys only on request', async () => {
    git('reset', '--quiet', '--hard', 'HEAD~');
    await says('up', /behind that commit[^]*git pull/, 3);
    await says('up --from .', /Pushing/);
    assert.equal(await served(), 'three');
    git('branch', 'fetched');
    git('commit', '--quiet', '--amend', '--message', 'diverged');
    await says('plan', /Pushing/);
    git('branch', '--set-upstream-to', 'fetched');
    await says('up', /behind that commit/, 3);
  });

  await t.test('a named fleet is one of this machine', async () => {
    const before = sshd.connections();
    await says(`status --fleet ${fleet.directory}`, /site/);
    await says('status', /site/, 0, { IDUNN_FLEET: fleet.directory });
    writeFileSync(join(sshd.laptop, '.idunn.toml'), `fleet = "${fleet.directory}"\n`);
    await says('status', /site/);
    rmSync(join(sshd.laptop, '.idunn.toml'));
    await says('fleet down', /command-not-remote/, 3);
    assert.equal(sshd.connections(), before);
  });

  await t.test('doctor and freeze run on the server, with their exit codes', async () => {
    await says('doctor --json', /idunn\.doctor\/v1/);
    await says('freeze engage --fleet --reason Grüße', /engaged/);
    assert.match((await fleet.idunn('freeze', 'status', '--fleet')).out, /Grüße/);
    await says('freeze clear --fleet', /clear/);
    await says('freeze status', /deployments of site/);
    await says('inspect', /^target site/);
    await says('hold engage sight --reason none', /target-unknown/, 3);
    await says(`restore --from x --host ${host} --fleet ${fleet.directory}`, /command-not-remote/, 3);
  });

  await t.test('backups travel both ways, and no copy stays on the server', async () => {
    mkdirSync(join(sshd.laptop, 'kept'));
    await says('backup ghostlight --to kept', /my laptop\/kept\/.*\.tar\.gz/);
    const file = `kept/${readdirSync(join(sshd.laptop, 'kept')).join()}`;
    await says(`backup ghostlight --to ${file}`, /exists/, 1);
    await says(`backup ghostlight --verify ${file}`, /intact/);
    await says(`restore ghostlight --from ${file}`, /serves again/);
    await says('backup ghostlight', /backed up/);
    const listed = JSON.parse(await says(`backup ghostlight --files --from ${file} --json`, /entries/));
    await says(`restore ghostlight --latest --path ${listed.entries[0].path} --beside`, /copied/);
    await says('restore ghostlight --latest --with-code --from-service ghostlight', /serves again/);
    writeFileSync(join(sshd.laptop, file), readFileSync(join(sshd.laptop, file)).subarray(0, 200));
    await says(`restore ghostlight --from ${file}`, /backup-/, 3);
    assert.equal(execFileSync('find', [fleet.directory, '-path', '*/transfers/*'], { encoding: 'utf8' }), '');
  });

  await t.test('offsite init makes its key on the laptop', { skip: NO_RESTIC }, async () => {
    const place = await mkdtemp('/dev/shm/ioffsite-');
    t.after(() => rm(place, { recursive: true }));
    await says(`offsite init ${place} --key offsite.key`, /tested/);
    assert.match(readFileSync(join(sshd.laptop, 'offsite.key'), 'utf8'), /AGE-SECRET-KEY-/);
    await says('offsite backup', /uploaded/);
  });

  await t.test('init refuses a domain that another service has', async () => {
    const other = join(fleet.directory, 'bindings/other.toml');
    writeFileSync(other, '[route]\nnames = ["shop.example.org"]\n');
    await says('init --target second --domain shop.example.org', /other already serves shop\.example\.org/, 3);
    rmSync(other);
  });

  await t.test('a key that may only deploy runs no command and sends no file', async () => {
    const pipeline = sshd.identity('github');
    await fleet.idunn(
      'access',
      'add',
      'site',
      'github',
      join(sshd.laptop, 'github.pub'),
      '--file',
      sshd.authorizedKeys,
    );
    for (const words of [
      'doctor',
      'freeze engage site --reason none',
      'init',
      'restore ghostlight --from index.html',
    ]) {
      await says(words, /access-denied/, 3, pipeline);
    }
  });
});
