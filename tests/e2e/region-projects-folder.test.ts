// A project from a plain folder moves to a member whose Docker has another image under its tag, and gives other ids.
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { declareEnded, serviceIn } from '../../proofs/lib/region/stage.ts';
import { NO_PROJECT_REGION, stageProjectRegion } from './lib/region-projects.ts';

const [TOKEN, PASSWORD] = ['token-from-the-env-file', 'password-of-the-website'];
/** Nothing waits for `seed`, so only its first run shows that it is a one-off container. */
const compose = (version: string): string => `services:
  seed:
    image: busybox
    volumes: ["./data:/data"]
    command: [sh, -c, 'echo seeded >> /data/log']
  store:
    image: busybox
    init: true
    restart: always
    command: [sleep, infinity]
  web:
    image: busybox
    init: true
    restart: always
    env_file: .env
    expose: [80]
    volumes: ["./data:/data:ro"]
    command:
      - sh
      - -c
      - mkdir /tmp/www; echo ${version} $$API_TOKEN > /tmp/www/index.html; ln -s /data/log /tmp/www;
        exec httpd -f -h /tmp/www
`;

test('a project from a folder stays itself on another member', { skip: NO_PROJECT_REGION }, async (t) => {
  const stage = await stageProjectRegion(t, { dockers: ['debian', 'newest'] });
  const [web1, web2, directory] = [stage.host('web1'), stage.host('web2'), '/opt/notes'];
  const write = (name: string, text: string): Promise<void> => writeFile(web1.path(`${directory}/${name}`), text);
  const idunn = (words: string, input = ''): Promise<string> => web1.sh(`idunn ${words} 2>&1`, { directory, input });
  const page = async (path = ''): Promise<string> =>
    (await web2.sh(`curl -sSf -m 90 -u guest:${PASSWORD} localhost:8080/${path}`)).trim();
  const storeOnWeb2 = (): Promise<string> => web2.sh('docker ps --quiet --filter name=store');

  await mkdir(web1.path(directory), { recursive: true });
  await write('compose.yaml', compose('one'));
  await write('.env', `API_TOKEN=${TOKEN}\n`);
  await idunn('up notes --yes --allow-root --website web:80');
  await idunn('password set notes', PASSWORD);
  await web2.sh('tar -cT /dev/null | docker import - busybox');

  await t.test('it moves with its login, and no one-off container runs', async () => {
    await idunn('region add notes');
    const log = await page('log');
    await idunn('move notes web2 --timeout 120');
    assert.deepEqual([await page(), await page('log')], [`one ${TOKEN}`, log]);
    for (const host of stage.hosts)
      assert.equal(await host.sh('curl -so /dev/null -w "%{http_code}" localhost:8080'), '401');
    assert.doesNotMatch(await idunn('status notes'), /names another image/);
  });

  await t.test('the folder deploys to the new home, which keeps the live image', async () => {
    const running = await storeOnWeb2();
    await write('compose.yaml', compose('two'));
    await write('.env', `API_TOKEN=new-${TOKEN}\n`);
    await idunn('up --yes');
    assert.deepEqual([await page(), await storeOnWeb2()], [`two new-${TOKEN}`, running]);
  });

  await t.test('after a rollback and a move, a new variable runs no older one-off container', async () => {
    const log = await page('log');
    await idunn('rollback notes');
    await idunn('move notes web1 --timeout 120');
    assert.match(await idunn('env set notes THEME=dark'), /Idunn did not run seed/);
    assert.equal(await page('log'), log);
  });

  await t.test('nor does it run after a move while the project is down', async () => {
    const log = await page('log');
    await idunn('down notes');
    await idunn('move notes web2 --timeout 120');
    assert.match(await web2.sh('idunn up notes --yes 2>&1'), /Idunn did not run seed/);
    assert.deepEqual([await page(), await page('log')], [`one new-${TOKEN}`, log]);
  });

  await t.test('a move keeps what a restore has taken away, so the next deployment runs it again', async () => {
    const { file } = JSON.parse(await web2.sh('idunn backup notes --json'));
    await write('compose.yaml', compose('three'));
    await idunn('up --yes');
    await web2.sh(`idunn restore notes --from ${file}`);
    const log = await page('log');
    await idunn('move notes web1 --timeout 120');
    await idunn('up --yes');
    assert.equal(await page('log'), `${log}\nseeded`);
  });

  await t.test('nor does an older one run after the home has died right after a rollback', async () => {
    await write('compose.yaml', compose('four'));
    await idunn('up --yes');
    await stage.safeOn(web1, 'notes');
    await idunn('rollback notes');
    await web1.powerOff();
    await declareEnded(stage, web1);
    await stage.until('notes runs on web2', (view) => {
      const service = serviceIn(view, 'notes');
      return service?.home === 'web2' && service.state === 'serving';
    });
    // The taker starts the release that wrote its copy, which may be from before the rollback.
    if ((await page()).startsWith('four')) await web2.sh('idunn rollback notes');
    assert.equal(await page(), `three new-${TOKEN}`);
    assert.match(await web2.sh('idunn env set notes THEME=light 2>&1'), /Idunn did not run seed/);
  });

  await t.test('no object of the bucket shows a secret', async () => {
    for (const [key, bytes] of await stage.objects('')) {
      const { payload = '' } = key.startsWith('packages/') ? JSON.parse(String(bytes)) : {};
      const text = Buffer.concat([bytes, Buffer.from(payload, 'base64')]);
      assert.ok(!text.includes(TOKEN) && !text.includes(PASSWORD), key);
    }
  });
});
