import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFile, mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeFleet } from './lib/fleet.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';
import { until } from './lib/until.ts';

const SECRET = 'k3yk3yk3yk3yk3yk3yk3yk3yk3';

test('a channel is added from a laptop, told of incidents and deployments, and restored', {
  skip: NO_SSHD,
}, async (t) => {
  const posts: string[] = [];
  const chat = createServer((request, response) => {
    let body = '';
    request.setEncoding('utf8').on('data', (chunk: string) => (body += chunk));
    request.on('end', () => {
      posts.push(JSON.parse(body).text);
      response.end('ok');
    });
  });
  await once(chat.listen(0, '127.0.0.1'), 'listening');
  t.after(() => chat.close());
  const posted = (expected: RegExp) =>
    until(
      () => posts,
      (all) => all.some((one) => expected.test(one)),
    );
  const [fleet, sshd] = await Promise.all([makeFleet(t), startSshd(t)]);
  const ada = { ...sshd.identity('ada'), IDUNN_FLEET: fleet.directory };
  await copyFile(join(sshd.laptop, 'ada.pub'), sshd.authorizedKeys);
  const says = async (words: string, expected: RegExp, input: string | null = null): Promise<void> => {
    const { code, out, err } = await sshd.start(ada, ['idunn', ...words.split(' ')], input).ended;
    assert.equal(code, 0, out + err);
    assert.match(out, expected);
    assert.ok(!(out + err).includes(SECRET));
  };
  const freeze = join(fleet.work, 'state/freezes/ghostlight.json');
  await mkdir(join(freeze, '..'), { recursive: true, mode: 0o700 });
  await writeFile(freeze, 'no record');
  const main = await readFile(join(fleet.repository, 'src/main.js'), 'utf8');
  const daemon = await fleet.daemon();

  await t.test('doctor names what is missing, and passes', async () => {
    const { code, out } = await fleet.idunn('doctor');
    assert.equal(code, 0, out);
    assert.match(out, /note +notifications +nobody is told.*\n.*idunn notify add URL/);
    assert.match(out, /ready for production +not yet.* backups, off-site backups, .*notifications, heartbeat\n$/);
  });

  await t.test('the first channel hears of an incident that is open, and of its end', async () => {
    const url = `http://127.0.0.1:${(chat.address() as AddressInfo).port}/hooks/${SECRET}\n`;
    const mistyped = await fleet.idunn('notify', url);
    assert.deepEqual([mistyped.code, mistyped.err.includes(SECRET)], [2, false]);
    await says('notify add --deployments', /HTTP 200\nAdded mattermost\. It gets incidents and deployments/, url);
    await posted(/ghostlight: A freeze or hold cannot be read[^]*idunn open ghostlight[^]*What to do: /);
    await rm(freeze);
    await posted(/Resolved: ghostlight/);
  });

  await t.test('a deployment is announced with its commit, and a failed one with the commit it tried', async () => {
    const good = await fleet.commit({ 'NOTES.md': 'one' }, 'Greet @channel');
    assert.equal((await fleet.up('ghostlight')).code, 0);
    await posted(new RegExp(`ghostlight: Deployed[^]*Commit: ${good.slice(0, 7)} Greet @channel`));
    const bad = await fleet.commit({ 'src/main.js': 'throw new Error("no template");' }, 'Break it');
    assert.notEqual((await fleet.up('ghostlight')).code, 0);
    await posted(
      new RegExp(`Deployment failed.*\\n\\nError: no template[^]*Commit: ${bad.slice(0, 7)} Break it[^]*What to do: `),
    );
  });

  await t.test('a failure that nobody followed is one notice, about the commit that was tried', async () => {
    const bad = await fleet.commit({ 'src/main.js': 'throw new Error("no menu");' }, 'Break it again');
    await fleet.idunn('up', 'ghostlight', '--detach');
    await posted(new RegExp(`\\n\\nError: no menu[^]*Commit: ${bad.slice(0, 7)} Break it again[^]*Reported: `));
    // Announcements keep their order, so this one follows any about the failure.
    await fleet.commit({ 'src/main.js': main }, 'Mend it');
    await fleet.up('ghostlight');
    await posted(/Deployed[^]*Mend it/);
    assert.equal(posts.filter((one) => one.includes('Break it again') && !one.includes('Closed')).length, 1);
  });

  await t.test('an app that keeps crashing is quoted', async () => {
    const marker = join(fleet.work, 'crash');
    const exists = `process.getBuiltinModule('fs').existsSync(${JSON.stringify(marker)})`;
    const crash = `const crash = () => { if (${exists}) throw new RangeError('no seats'); };`;
    await fleet.commit({ 'src/main.js': `${crash} crash(); setInterval(crash, 100).unref();\n${main}` }, 'Count seats');
    assert.equal((await fleet.up('ghostlight')).code, 0);
    await writeFile(marker, '');
    await posted(/ghostlight: The app .*\n\nLast error in its log: RangeError: no seats[^]*choose Logs/);
    await rm(marker);
  });

  await t.test('a backup of the fleet brings it back, and no log or history has its URL', async () => {
    const backup = join(fleet.work, 'fleet.tar.gz');
    assert.equal((await fleet.idunn('backup', '--fleet', '--to', backup)).code, 0);
    await says('notify remove mattermost', /Removed/);
    await says('history', /channel mattermost .*added[^]*channel mattermost .*removed/);
    process.kill(daemon, 'SIGKILL');
    await until(
      () => fleet.client.version(),
      ({ ok }) => !ok,
    );
    const restored = await fleet.idunn('restore', '--fleet', '--from', backup, '--confirm', fleet.id);
    assert.equal(restored.code, 0, restored.err);
    await fleet.daemon();
    await says('notify test', /mattermost +http:\/\/127\.0\.0\.1:\d+\/… .*delivered/);
    assert.equal((await stat(join(fleet.work, 'state/notify.json'))).mode & 0o777, 0o600);
    const logs = await readdir(join(fleet.work, 'logs'), { recursive: true, withFileTypes: true });
    for (const { parentPath, name } of logs.filter((one) => one.isFile())) {
      assert.ok(!(await readFile(join(parentPath, name), 'utf8')).includes(SECRET), name);
    }
  });
});
