import assert from 'node:assert/strict';
import { test } from 'node:test';
import { imageNamed } from './lib/compose-host/images.ts';
import { addImage } from './lib/compose-host/mirror.ts';
import { docker, enterComposeHost, noImages } from './lib/compose-host.ts';
import { previewedProject } from './lib/compose-preview.ts';
import type { Project } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = (await enterComposeHost()) || noImages('postgres:14');

const TEMPLATE = `services:
  web:
    image: wiki:stable
    command: httpd -f -p 80 -h /tmp
    stop_signal: SIGKILL
    environment:
      - SERVICE_URL_WEB_80
      - ADDRESS=$SERVICE_URL_WEB
      - HOST=$SERVICE_FQDN_WEB
      - LOGIN=$SERVICE_USER_POSTGRES
      - PASSWORD=$SERVICE_PASSWORD_POSTGRES
    depends_on: { db: { condition: service_healthy } }
  db:
    image: postgres:14
    environment: [POSTGRES_USER=$SERVICE_USER_POSTGRES, POSTGRES_PASSWORD=$SERVICE_PASSWORD_POSTGRES]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U postgres, interval: 2s, retries: 60 }
    volumes: ['data:/var/lib/postgresql/data']
`;
const COPY = 'data = "copy"\nneutralise = [{ what = "texts", statement = "UPDATE pages SET body = \'scrubbed\'" }]';

async function publish(version: number): Promise<void> {
  const { layers, config } = imageNamed('busybox', 'latest') ?? assert.fail('no image of busybox');
  await addImage('wiki', 'stable', { layers, config: { ...config, Env: ['PATH=/bin', `VERSION=${version}`] } });
}

async function variable(project: Project, name: string): Promise<string> {
  const { web } = await project.containers();
  return docker('exec', web?.id ?? '', 'sh', '-c', `echo $${name}`);
}

test('a template’s preview has its own secrets and address, and production’s images and data', { skip }, async (t) => {
  await publish(1);
  const shop = await previewedProject(t, { 'compose.yaml': TEMPLATE });
  await publish(2);
  await shop.must('up', 'shop', '--follow-tags', `${new Date().toISOString().slice(11, 16)} UTC`);
  await until(
    () => variable(shop, 'VERSION').catch(() => ''),
    (version) => version === '2',
    { limitMs: 180_000, againMs: 1_000 },
  );
  await shop.allow(COPY);
  await shop.must('env', 'set', 'shop', 'SERVICE_FQDN_WEB=proxy.example');
  await shop.must('postgres', 'shell', 'shop', '--with-lease', '-c', "CREATE TABLE pages AS SELECT 'real' AS body");
  await shop.push('change', {});
  await shop.must('preview', 'up');

  const preview = await shop.service('change');
  const { origin, host } = new URL((await shop.preview('change')).url ?? '');
  assert.equal(await variable(preview, 'ADDRESS'), origin);
  assert.equal(await variable(preview, 'HOST'), host);
  assert.equal(await variable(preview, 'VERSION'), '2');
  assert.equal(await variable(preview, 'LOGIN'), await variable(shop, 'LOGIN'));
  const password = await variable(preview, 'PASSWORD');
  assert.match(password, /^\w{32}$/);
  assert.notEqual(password, await variable(shop, 'PASSWORD'));
  assert.match(await shop.must('postgres', 'shell', preview.name, '-c', 'TABLE pages'), /scrubbed/);
});
