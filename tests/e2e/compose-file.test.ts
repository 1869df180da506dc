// Projects without a repository: a plain folder, one file from a laptop, and a text in the page.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { randomIds, risingId, systemClock } from '@idunn/kernel';
import { launchBrowser, NO_CHROMIUM, openTab } from '../../proofs/lib/page/browser.ts';
import { askAs } from '../../proofs/lib/page/jobs/people-device.ts';
import { type AxeReport, inspect, linkOf } from '../../proofs/lib/page/visit.ts';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { composeFleet, type Files, type Project, projectAt } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, shown, sign } from './lib/guestbook.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';

const skip = await enterComposeHost();

const template = (text: string): string => `services:
  web:
    image: busybox
    init: true
    command: /start.sh
    exclude_from_hc: false
    environment:
      - SERVICE_URL_WEB_8000
      - LOGIN=$SERVICE_USER_DB:$SERVICE_PASSWORD_64_DB/$DB_NAME
      - NAME=\${DB_NAME:-shop}
      - TOKEN=$SERVICE_SUPABASEANON_KEY
      - OPTIONAL=$NOT_SET
    volumes:
      - pages:/www
      - { type: bind, source: ./uploads, target: /uploads, is_directory: true }
      - type: bind
        source: ./bin/start.sh
        target: /start.sh
        content: |
          #!/bin/sh
          echo "${text} \${#NAME}" > /www/index.html
          exec httpd -f -p 8000 -h /www
`;

async function write(folder: string, files: Files): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), text ?? '', { mode: text?.startsWith('#!') ? 0o755 : 0o644 });
  }
}

const served = async (project: Project): Promise<string> => (await (await fetch(await project.url())).text()).trim();

async function variablesOf(project: Project): Promise<Record<string, string>> {
  const output = await docker('exec', (await project.containers())['web']?.id ?? '', 'env');
  return Object.fromEntries(output.split('\n').map((line) => line.split(/=(.*)/, 2)));
}

test('a plain folder goes live without its data and its .env, changes and goes back', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = projectAt(fleet, 'guestbook', join(fleet.work, 'guestbook'));
  const compose = GUESTBOOK_COMPOSE.replace('["entries:/entries"]', '["./data:/entries"]\n    env_file: .env');
  await write(project.repository, { ...GUESTBOOK, 'compose.yaml': compose, '.env': 'KEY=hidden', 'data/all': 'old\n' });
  const stored = async () => {
    const answer = await fleet.client.readProject('guestbook');
    return answer.ok ? answer.value : assert.fail(answer.refusal.reason);
  };
  const asked = await project.idunn('up', '--yes', '--allow-root');
  assert.match(
    asked.err + asked.out,
    /would mount \.\/data with.*create && idunn .*--take-over guestbook.*--accept ignore:data/s,
  );
  assert.match(await project.must('up', '--yes', '--allow-root', '--accept', 'ignore:data'), /not sent: data\./);
  await sign(project, 'first');
  assert.equal(await shown(project), 'one: first');
  assert.equal((await variablesOf(project))['KEY'], 'hidden');
  const first = await stored();
  assert.deepEqual(first.files.map(({ path }) => path).toSorted(), Object.keys(GUESTBOOK).toSorted());

  await write(project.repository, guestbookPage('two'));
  await project.must('plan');
  assert.equal((await stored()).commit, first.commit, 'a plan stores no version');
  await project.must('up');
  assert.equal(await shown(project), 'two: first');
  assert.doesNotMatch(await project.must('plan'), /Sending/);
  await project.must('rollback');
  assert.equal(await shown(project), 'one: first');

  const namesake = projectAt(fleet, 'guestbook', join(fleet.work, 'other/guestbook'));
  await write(namesake.repository, GUESTBOOK);
  assert.match((await namesake.idunn('up', '--yes')).err, /a service has this folder’s name/);

  await write(fleet.work, { 'new/compose.yaml': `${compose}# newer\n` });
  assert.match(await project.must('plan', 'guestbook', '--from', '../new'), /kept as stored: web/);
  await write(fleet.work, { 'new/compose.yaml': compose.replace('./data:', './letter:'), 'new/letter': 'private' });
  assert.match((await project.idunn('up', '--compose', '../new/compose.yaml')).err, /gets letter of .*--yes/s);

  const texts = [{ path: 'compose.yaml', text: `${compose}# edited\n` }];
  assert.equal((await fleet.client.editProject('guestbook', { commit: first.commit, texts })).ok, false);
  assert.ok((await fleet.client.editProject('guestbook', { commit: (await stored()).commit, texts })).ok);
  assert.equal((await stored()).files.length, first.files.length);
  assert.match((await project.idunn('up')).err, /last edited in the page/);
});

test('a template from a laptop keeps its values, and follows the domain', {
  skip: skip || NO_SSHD || NO_PEBBLE,
}, async (t) => {
  const fleet = await composeFleet(t);
  const pebble = await startPebble(t, { httpPort: 80, tlsPort: 443 });
  await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
  await fleet.daemon();
  const project = projectAt(fleet, 'shop', fleet.work);
  const sshd = await startSshd(t);
  const laptop = { ...sshd.identity('key'), IDUNN_FLEET: fleet.directory };
  await writeFile(sshd.authorizedKeys, await readFile(join(sshd.laptop, 'key.pub')));
  async function up(text: string, ...words: readonly string[]): Promise<void> {
    await write(sshd.laptop, { 'Downloads/app.yaml': text });
    const argv = ['idunn', 'up', 'shop', '--compose', 'Downloads/app.yaml', '--host', sshd.url, ...words];
    const { code, out, err } = await sshd.start(laptop, argv).ended;
    assert.equal(code, 0, err + out);
  }
  await up(template('one'), '--yes', '--allow-root');
  assert.equal(await served(project), 'one 4');
  const { LOGIN = '', TOKEN = '', SERVICE_PASSWORD_JWT: key = '', SERVICE_URL_WEB } = await variablesOf(project);
  assert.match(LOGIN, /^\w{16}:\w{64}\/shop$/);
  assert.equal(SERVICE_URL_WEB, await project.url());
  const [header, claims, signature] = TOKEN.split('.');
  assert.equal(createHmac('sha256', key).update(`${header}.${claims}`).digest('base64url'), signature);
  assert.ok(!(await readFile(join(fleet.directory, 'bindings/shop.toml'), 'utf8')).includes(key));
  assert.ok((await project.must('exec', 'shop', '--', 'env')).includes(key), 'the operator can read a password');

  await up(template('two').replace('$NOT_SET', '$SERVICE_HEX_32_LATER'));
  assert.equal(await served(project), 'two 4');
  assert.match((await variablesOf(project))['OPTIONAL'] ?? '', /^[\da-f]{32}$/);

  for (const words of [
    ['domain', 'add', 'shop', 'shop.localhost'],
    ['rollback', 'shop'],
  ]) {
    await project.must(...words);
    const now = await variablesOf(project);
    assert.deepEqual(
      [now['LOGIN'], now['SERVICE_URL_WEB_8000'], now['SERVICE_FQDN_WEB']],
      [LOGIN, 'https://shop.localhost', 'shop.localhost'],
    );
  }
});

test('a template’s values outlive its removal, and plain Compose reads its backup', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = projectAt(fleet, 'shop', join(fleet.work, 'shop'));
  await write(project.repository, { 'compose.yaml': template('one') });
  await project.firstUp();
  const { LOGIN } = await variablesOf(project);
  await project.must('backup', 'shop', '--to', join(fleet.work, 'shop.tar.gz'));
  await mkdir(join(fleet.work, 'out'));
  execFileSync('tar', ['-xzf', 'shop.tar.gz', '-C', 'out'], { cwd: fleet.work });
  const plain = join(fleet.work, 'out/state/data/plain');
  execFileSync('cp', ['-r', 'secrets/.', '.'], { cwd: plain });
  assert.ok((await docker('compose', '--project-directory', plain, 'config')).includes(`LOGIN: ${LOGIN}`));

  await project.must('remove', 'shop', '--confirm', 'shop', '--no-backup');
  await project.must('up');
  assert.equal((await variablesOf(project))['LOGIN'], LOGIN);
  await project.must('remove', 'shop', '--confirm', 'shop', '--no-backup', '--delete-state');
  assert.doesNotMatch(await project.must('secret', 'list', 'shop', '--json'), /"version": ?[\d"]/);
});

test('the page deploys and edits a pasted file, and grants nothing', { skip: skip || NO_CHROMIUM }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = projectAt(fleet, 'shop', fleet.work);
  await using browser = await launchBrowser();
  async function logIn(role: string) {
    const link = await linkOf(fleet, t, '--role', role);
    const opened = await openTab(browser, new URL(link).origin);
    await opened.page.goto(link);
    await opened.page.getByRole('navigation').first().waitFor();
    return opened;
  }
  const tab = await logIn('operate');
  const { page } = tab;
  const report: AxeReport = {};
  async function deployBy(name: string): Promise<void> {
    await page.getByRole('button', { name }).waitFor();
    await inspect(page, name, report, process.env['IDUNN_PAGE_REPORT']);
    await page.getByRole('button', { name }).click();
    await page.getByRole('list', { name: 'Steps' }).getByText('switch passed').waitFor({ timeout: 120_000 });
  }
  await page.goto('/new');
  await page.getByRole('radio', { name: 'Compose file' }).check();
  await page.getByLabel('Name', { exact: true }).fill('shop');
  await page.getByLabel('Text of the compose file').fill(template('</textarea>one'));
  await page.getByLabel('Variables').fill('DB_NAME=orders');
  await page.getByRole('button', { name: 'Continue' }).click();
  await page.getByText('web:8000').waitFor();
  assert.equal(existsSync(join(fleet.directory, 'bindings/shop.toml')), false, 'the check has left nothing');
  await deployBy('Deploy shop');
  assert.equal(await served(project), '</textarea>one 6');

  await page.getByRole('link', { name: 'Go to the service' }).click();
  await page.getByRole('link', { name: 'Compose file', exact: true }).click();
  const editor = page.getByRole('textbox', { name: 'compose.yaml' });
  assert.equal(await editor.inputValue(), template('</textarea>one'));
  await editor.fill(template('two'));
  await deployBy('Save and deploy');
  assert.equal(await served(project), 'two 6');
  assert.deepEqual(
    Object.values(report).flatMap(({ violations }) => violations),
    [],
  );

  const grant = `host-path:${join(fleet.work, 'media')}`;
  const text = template('one').replace('pages:', `${join(fleet.work, 'media')}:`);
  const pasted = { target: 'media', text, adds: true };
  assert.equal((await askAs(tab, '/v1/projects', { ...pasted, grants: [grant] })).status, 403);
  assert.match((await askAs(tab, '/v1/projects', { ...pasted, target: 'shop' })).text, /target-name-taken/);
  assert.match((await askAs(tab, '/v1/projects', { ...pasted, text: 'services: [' })).text, /compose-invalid/);
  const { survey } = JSON.parse((await askAs(tab, '/v1/projects', pasted)).text);
  assert.match((await project.idunn('plan', 'media')).err, /compose-not-granted/);
  await project.must('up', 'media', '--ref', survey.commit, '--grant', grant);
  const edit = { commit: survey.commit, texts: [{ path: 'compose.yaml', text: `${text}# edited` }] };
  assert.match((await askAs(tab, '/v1/targets/media/project/files', edit)).text, /it reaches the machine/);
  const variables = [{ name: 'NAME', value: 'other' }];
  assert.match((await askAs(tab, '/v1/targets/media/variables', { variables })).text, /reach the machine/);
  const up = { kind: 'up', target: 'media', ref: null, operationId: risingId(randomIds, systemClock(), 'op') };
  assert.match((await askAs(tab, '/v1/commands', up)).text, /cannot deploy another version/);
  assert.equal((await askAs(await logIn('steward:shop'), '/v1/targets/shop/project/files')).status, 403);
});

test('a take-over brings the data that a plain folder does not send', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = projectAt(fleet, 'notes', join(fleet.work, 'notes'));
  const volumes = ['./data:/www', './notes.db:/notes.db'];
  const web = { image: 'busybox', init: true, command: 'httpd -f -h /www', ports: ['127.0.0.1:8091:80'], volumes };
  const compose = JSON.stringify({ services: { web } });
  await write(project.repository, { 'compose.yaml': compose, 'data/index.html': 'old', 'notes.db': 'rows' });
  await docker('compose', '--project-directory', project.repository, 'up', '--detach');
  await project.must('up', '--yes', '--allow-root', '--take-over', 'notes');
  assert.equal(await served(project), 'old');
  assert.match(await project.must('exec', 'notes', '--', 'cat', '/notes.db'), /rows/);
});
