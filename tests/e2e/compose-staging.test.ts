import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { docker, enterComposeHost, noImages } from './lib/compose-host.ts';
import { CUSTOMER, DB_PASSWORD, filesWith, SHOP, shopPage } from './lib/compose-preview.ts';
import { addProject, composeFleet, type Project, projectAt } from './lib/compose-project.ts';
import { promoteWithKeys } from './lib/guard.ts';

const skip = (await enterComposeHost()) || noImages('postgres:14');

const page = async (project: Project): Promise<string> => (await fetch(await project.url())).text();
const idOf = async (project: Project, service: string): Promise<string> =>
  (await project.containers())[service]?.id ?? '';
const imageOf = async (project: Project): Promise<string> =>
  docker('inspect', '--format={{.Image}}', await idOf(project, 'web'));

test('a Compose project gets a staging, promotes its images, and copies scrubbed data down', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  const shop = await addProject(fleet, 'shop', SHOP);
  const staging = projectAt(fleet, 'shop-staging', shop.repository);
  const qa = projectAt(fleet, 'shop-qa', shop.repository);
  await fleet.daemon();
  await shop.firstUp();
  await docker(
    'exec',
    await idOf(shop, 'db'),
    'psql',
    '-U',
    'shop',
    '-c',
    `INSERT INTO customers VALUES ('${CUSTOMER}')`,
  );

  assert.match(await shop.must('ladder', 'add', 'staging'), /stay with production: port:127.0.0.1:5432/);
  assert.equal(await page(staging), 'main ');
  await shop.commit({ 'page.sh': shopPage('next') });
  await shop.must('ladder', 'add', 'qa', '--promotes-to', 'staging');
  await shop.must('up', qa.name);
  await shop.must('ladder', 'promote', 'qa', 'staging');

  const scrub = `[copy]\nneutralise = [{ what = "mail", statement = "UPDATE customers SET email = 'nobody'" }]\n`;
  await appendFile(join(fleet.directory, 'bindings/shop-staging.toml'), scrub);
  assert.match(await shop.must('ladder', 'copy', 'production', 'staging'), /"mail" changed 1 row\./);
  assert.equal(await page(staging), 'next nobody');
  for (const secret of [CUSTOMER, DB_PASSWORD]) assert.deepEqual(filesWith(await staging.stateRoot(), secret), []);

  assert.match(await promoteWithKeys(shop.must, 'staging'), /reused the build/);
  assert.equal(await page(shop), `next ${CUSTOMER}`);
  assert.deepEqual([await imageOf(shop), await imageOf(staging)], [await imageOf(qa), await imageOf(qa)]);
  await appendFile(join(fleet.directory, 'bindings/shop-qa.toml'), '[copy]\nscrub = false\n');
  await shop.must('ladder', 'copy', 'staging', 'qa');
  assert.equal(await page(qa), 'next nobody');

  await shop.commit({ Dockerfile: `${SHOP['Dockerfile']}COPY . /sources\n` });
  await shop.must('up', shop.name, '--yes');
  await shop.must('up', staging.name, '--yes');
  const withDotEnv = await promoteWithKeys(shop.idunn, 'staging');
  assert.match(withDotEnv.out + withDotEnv.err, /copied another \.env into the image of web/);

  const withArgument = `build: { context: ., args: { URL: '\${DATABASE_URL}' } }`;
  await shop.commit({ 'compose.yaml': SHOP['compose.yaml']?.replace('build: .', withArgument) ?? '' });
  await shop.must('up', staging.name);
  const { out, err } = await promoteWithKeys(shop.idunn, 'staging');
  assert.match(out + err, /other arguments \(URL\)/);
});

test('a staging reaches no other machine until the operator accepts that', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  const web = {
    image: 'busybox',
    init: true,
    command: ['sh', '-c', 'mkdir /www; cat /proc/net/route > /www/index.html; exec httpd -f -p 80 -h /www'],
    environment: { SMTP_HOST: 'mail.example.org' },
    ports: ['8080:80'],
  };
  const shop = await addProject(fleet, 'shop', { 'compose.yaml': JSON.stringify({ services: { web } }) });
  const staging = projectAt(fleet, 'shop-staging', shop.repository);
  const hasWayOut = async (project: Project): Promise<boolean> => /^eth0\t00000000\t/m.test(await page(project));
  await fleet.daemon();
  await shop.firstUp();
  assert.match(await shop.must('ladder', 'add', 'staging'), /idunn up shop-staging --accept network/);
  assert.deepEqual([await hasWayOut(shop), await hasWayOut(staging)], [true, false]);

  const asked = await shop.idunn('up', staging.name, '--accept', 'network');
  assert.match(asked.out + asked.err, /--grant outside:mail\.example\.org/);
  await shop.must('up', staging.name, '--accept', 'network', '--grant', 'outside:mail.example.org');
  assert.equal(await hasWayOut(staging), true);
});
