import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { docker, enterComposeHost, noImages } from './lib/compose-host.ts';
import { CUSTOMER, DB_PASSWORD, filesWith, SHOP, shopPage } from './lib/compose-preview.ts';
import { addProject, composeFleet, type Project, projectAt } from './lib/compose-project.ts';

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
  await shop.must('up', staging.name);

  const scrub = `[copy]\nneutralise = [{ what = "mail", statement = "UPDATE customers SET email = 'nobody'" }]\n`;
  await appendFile(join(fleet.directory, 'bindings/shop-staging.toml'), scrub);
  await shop.must('ladder', 'copy', 'production', 'staging');
  assert.equal(await page(staging), 'next nobody');
  for (const secret of [CUSTOMER, DB_PASSWORD]) assert.deepEqual(filesWith(await staging.stateRoot(), secret), []);

  assert.match(await shop.must('ladder', 'promote', 'staging', 'production'), /reused the build/);
  assert.equal(await page(shop), `next ${CUSTOMER}`);
  assert.equal(await imageOf(shop), await imageOf(staging));

  await shop.commit({ Dockerfile: `${SHOP['Dockerfile']}COPY . /sources\n` });
  await shop.must('up', shop.name, '--yes');
  await shop.must('up', staging.name, '--yes');
  const withDotEnv = await shop.idunn('ladder', 'promote', 'staging', 'production');
  assert.match(withDotEnv.out + withDotEnv.err, /copied another \.env into the image of web/);

  const withArgument = `build: { context: ., args: { URL: '\${DATABASE_URL}' } }`;
  await shop.commit({ 'compose.yaml': SHOP['compose.yaml']?.replace('build: .', withArgument) ?? '' });
  await shop.must('up', staging.name);
  const { out, err } = await shop.idunn('ladder', 'promote', 'staging', 'production');
  assert.match(out + err, /other arguments \(URL\)/);
});
