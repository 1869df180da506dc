import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

/** The volume remembers its first key. With the key `late-failure`, only a copy starts, because it has no route out. */
const START = `#!/bin/sh
[ -e /data/key ] || printf "$KEY" > /data/key
[ "$KEY" = late-failure ] && ! grep -q '^eth0.00000000' /proc/net/route || [ "$KEY" = "$(cat /data/key)" ] || exit 1
printf "$KEY" > /tmp/index.html
exec httpd -f -h /tmp
`;

const COMPOSE = `services:
  web:
    image: busybox
    init: true
    command: /start
    environment: { KEY: "\${KEY}" }
    ports: ["8080:80"]
    volumes: ["data:/data", "./start:/start:ro"]
volumes: { data: {} }
`;

test('a project keeps the secret that opens its data', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const files = { 'compose.yaml': COMPOSE, start: START, '.gitignore': '.env\n', '.env': 'KEY=opens-the-data\n' };
  const project = await addProject(fleet, 'safe', files);
  await project.firstUp();
  const page = async (): Promise<string> => (await fetch(await project.url())).text();
  const website = async () => (await project.containers())['web']?.id;

  await t.test('the rehearsal refuses a wrong value, and the live container is not touched', async () => {
    const before = await website();
    const { code, out, err } = await project.idunn('env', 'set', 'safe', 'KEY=a-wrong-key');
    assert.notEqual(code, 0);
    assert.match(out + err, /what to do: Check the new value of KEY first[^]*The settings stay as they were/);
    assert.doesNotMatch(out + err, /opens-the-data|a-wrong-key/);
    assert.deepEqual([await website(), await page()], [before, 'opens-the-data']);
  });

  await t.test('an automatic restart uses the previous value', async () => {
    await project.must('env', 'set', 'safe', 'KEY=a-wrong-key', '--no-restart');
    const before = (await website()) ?? assert.fail();
    await docker('rm', '--force', before);
    await until(website, (id) => id !== undefined && id !== before);
    await until(
      () => page().catch(() => ''),
      (text) => text === 'opens-the-data',
    );
  });

  await t.test('so does the start after a restore', async () => {
    await project.must('backup', 'safe');
    await project.must('restore', 'safe', '--latest');
    assert.equal(await page(), 'opens-the-data');
  });

  await t.test('after a failed start, the old version returns with its value', async () => {
    const { code, out, err } = await project.idunn('env', 'set', 'safe', 'KEY=late-failure');
    assert.deepEqual([code, await page()], [6, 'opens-the-data'], out + err);
    assert.doesNotMatch(await project.must('env', 'list', 'safe'), /not deployed yet/);
    assert.match(await project.must('env', 'set', 'safe', 'KEY', '--previous'), /already/);
  });

  await t.test('the value outlasts down, and the deployment of a restored commit gets it', async () => {
    await project.must('down', 'safe');
    await project.must('env', 'set', 'safe', 'KEY=a-wrong-key');
    await project.must('restore', 'safe', '--latest', '--with-code');
    assert.equal(await page(), 'opens-the-data');
  });

  await t.test('removals keep it with the data, behind a wrong value too, and --delete-state deletes it', async () => {
    const remove = ['remove', 'safe', '--confirm', 'safe', '--no-backup'];
    assert.match(await project.must(...remove), /secrets stay with its data.*\n +KEY/);
    const ended = await project.must('fleet', 'remove', '--confirm', fleet.id);
    assert.match(ended, /secrets stay.*\n +safe +KEY\n[^]*kept-secrets\.json/);
    assert.doesNotMatch(ended, /not made by this fleet/);
    await fleet.daemon();
    await project.must('env', 'set', 'safe', 'KEY', '--previous');
    await project.firstUp();
    assert.equal(await page(), 'opens-the-data');
    const withBackup = await project.must('remove', 'safe', '--confirm', 'safe', '--backup', '--delete-state');
    assert.match(withBackup, /secrets stay with its data.*\n +KEY/);
    assert.doesNotMatch(await project.must('secret', 'list', 'safe'), /KEY.*not set/);
    await project.firstUp();
    await project.must(...remove, '--delete-state');
    assert.match(await project.must('secret', 'list', 'safe'), /KEY.*not set/);
  });
});

/** The app starts with any key, and only the page `/cgi-bin/users` needs the right one. */
const LAZY = {
  'compose.yaml': `services:
  web:
    image: busybox
    init: true
    command: httpd -f -h /www
    environment: { KEY: "\${KEY}" }
    ports: ["8080:80"]
    volumes: ["./www:/www:ro"]
`,
  'www/index.html': 'home',
  'www/cgi-bin/users': `#!/bin/sh
[ "$KEY" = the-right-key ] || printf 'Status: 500\\r\\n'
printf 'Content-Type: text/plain\\r\\n\\r\\n'
`,
  '.gitignore': '.env\n',
  '.env': 'KEY=the-right-key\n',
};

test('a wrong secret that breaks only one page is stopped, or else the advice undoes it', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'lazy', LAZY);
  await project.firstUp();
  // A first deployment has no watch. The watch of this one must give way to that of the wrong secret.
  await project.commit({ 'www/index.html': 'changed' });
  await project.must('up', 'lazy');
  const users = async (): Promise<number> => (await fetch(`${await project.url()}/cgi-bin/users`)).status;
  for (let visit = 0; visit < 20; visit++) assert.equal(await users(), 200);

  // With another text, the binding gives a plan that looks as if nothing that runs had changed.
  const binding = join(fleet.directory, 'bindings/lazy.toml');
  await writeFile(binding, `# edited\n${await readFile(binding, 'utf8')}`);
  const stopped = await project.idunn('env', 'set', 'lazy', 'KEY=a-wrong-key');
  assert.match(stopped.out + stopped.err, /users answered 500[^]*The settings stay as they were/);
  assert.equal(await users(), 200);
  await project.must('env', 'set', 'lazy', 'KEY=a-wrong-key', '--no-restart');

  await writeFile(binding, (await readFile(binding, 'utf8')).replace('replay = "stop"', 'replay = "off"'));
  const { out: watched } = await project.idunn('up', 'lazy');
  await until(
    async () => [await Promise.all([users(), users(), users()]), await project.idunn('status', 'lazy')] as const,
    ([, { out }]) => /errors-after-deployment.*: idunn env set lazy KEY --previous/.test(out),
    { limitMs: 120_000 },
  );
  const [{ watch }] = JSON.parse((await project.idunn('status', 'lazy', '--json')).out).targets.filter(
    ({ target }: { target: string }) => target === 'lazy',
  );
  assert.ok(watched.includes(watch.transaction), watched);
  await project.must('env', 'set', 'lazy', 'KEY', '--previous');
  assert.equal(await users(), 200);
});
