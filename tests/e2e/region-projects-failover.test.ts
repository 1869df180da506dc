// Two Compose projects that share a network, one with PostgreSQL and one with replicas, lose their machine.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { KEYS } from '@idunn/region';
import { copiedSince, declareEnded } from '../../proofs/lib/region/stage.ts';
import { noImages } from './lib/compose-host.ts';
import type { Host } from './lib/region.ts';
import { commitOn, containersOn, NO_PROJECT_REGION, stageProjectRegion } from './lib/region-projects.ts';
import { until } from './lib/until.ts';

const STORE = {
  'compose.yaml': `services:
  db:
    image: postgres:17
    restart: always
    environment: { POSTGRES_PASSWORD: password-of-the-store }
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: { test: "pg_isready -h 127.0.0.1" }
volumes: { db: {} }
networks: { default: { name: backend } }
`,
};

/** Its page says which version it is. Each deployment migrates its volume, which takes `seconds` after the write. */
const shop = (version: string, seconds = 0) => ({
  'compose.yaml': `services:
  migrate:
    image: busybox
    volumes: ["schema:/schema", "/etc/localtime:/etc/localtime:ro"]
    command: [sh, -c, 'echo ${version} >> /schema/versions; sleep ${seconds}']
  web:
    image: busybox
    init: true
    restart: always
    expose: [80]
    deploy: { replicas: 2 }
    depends_on: { migrate: { condition: service_completed_successfully } }
    volumes: ["schema:/schema:ro"]
    command:
      - sh
      - -c
      - mkdir /tmp/www; echo ${version} > /tmp/www/index.html; ln -s /schema/versions /tmp/www;
        exec httpd -f -h /tmp/www
volumes: { schema: {} }
networks: { default: { name: backend, external: true } }
`,
});

const page = async (host: Host, path = '', port = 8_080): Promise<string> =>
  (await host.sh(`curl -sSf -m 90 localhost:${port}/${path}`)).trim().replaceAll('\n', ' ');
const sql = async (host: Host, statement: string): Promise<string> =>
  (await host.sh(`idunn exec store db -- psql -U postgres -Atqc "${statement}"`)).trim();
const replicasOn = (host: Host): Promise<unknown> =>
  until(
    () => containersOn(host, 'shop'),
    (services) => services.filter((name) => name.startsWith('web')).length === 2,
    { againMs: 500 },
  );

const skip = NO_PROJECT_REGION || noImages('postgres:17');

test('Compose projects move as one, and survive their machine', { skip }, async (t) => {
  const stage = await stageProjectRegion(t, { dockers: ['debian', 'debian'] });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  await web1.sh('idunn up store --yes --allow-root --website none', {
    directory: await commitOn(web1, 'store', STORE),
  });
  const directory = await commitOn(web1, 'shop', shop('one'));
  const grants = '--grant shared-network:backend --grant host-path:/etc/localtime:ro';
  await web1.sh(`idunn up shop --yes --allow-root --website web:80 ${grants}`, { directory });
  await sql(web1, 'CREATE TABLE orders AS SELECT 1 AS id');
  await stage.cutFromRegistry(web2, true);

  await t.test('one command takes both into the region, and moves them', async () => {
    await web1.sh('idunn move shop web2 --timeout 150');
    await stage.safeOn(web2, 'store');
    assert.deepEqual([await containersOn(web1, 'shop'), await containersOn(web1, 'store')], [[], []]);
    assert.equal(await page(web1, 'versions'), 'one one', 'only the two deployments have migrated');
    await web2.sh('idunn exec shop -- nc -w 1 db 5432 < /dev/null');
    await replicasOn(web2);
  });

  await t.test('after a power cut, the warm member starts them without a registry', async () => {
    await sql(web2, 'INSERT INTO orders VALUES (2)');
    await copiedSince(web2, 'store', Date.now());
    await stage.cutFromRegistry(web1, true);
    await web1.sh('docker image prune --all --force');
    await web2.powerOff();
    await declareEnded(stage, web2);
    for (const name of ['store', 'shop']) await stage.safeOn(web1, name);
    assert.deepEqual([await page(web1), await sql(web1, 'SELECT sum(id) FROM orders')], ['one', '3']);
    await replicasOn(web1);
  });

  await t.test('the old home starts no container at its boot, and removes them', async () => {
    await web2.reboot('power-cut');
    const left = () => web2.sh('docker ps --all --quiet; docker volume ls --quiet');
    await until(left, (ids) => ids === '', { againMs: 500 });
    assert.equal(await web2.sh('docker events --since 1h --until 0s --filter event=start'), '');
  });

  await t.test('a failover in the middle of a deployment starts the old release on the pinned copy', async () => {
    await stage.until('web2 has warm copies', ({ services }) =>
      services.every(({ copies }) => copies.some(({ state }) => state === 'warm')),
    );
    await commitOn(web1, 'shop', shop('two', 6));
    const deploying = web1.run(['idunn', 'up', 'shop'], { directory });
    const versions = () => readFile(web1.path('/srv/shop/data/volumes/schema/versions'), 'utf8');
    await until(versions, (text) => text.includes('two'), { limitMs: 180_000 });
    const [claim] = (await stage.objects(KEYS.claim('shop'))).values();
    await web1.powerOff();
    await deploying;
    assert.ok(JSON.parse(String(claim)).pinned, 'the claim pinned a copy');
    await declareEnded(stage, web1);
    await stage.safeOn(web2, 'shop');
    assert.deepEqual([await page(web2), await page(web2, 'versions')], ['one', 'one one']);
  });

  await t.test('a first up takes [region], and a removal frees the warm member’s disk', async () => {
    await web1.reboot('power-cut');
    const binding = await readFile(web2.path('/etc/idunn/bindings/shop.toml'), 'utf8');
    await web2.sh('idunn remove shop --confirm shop --no-backup --delete-state');
    const clone = await commitOn(web2, 'stall', shop('three'));
    const first = (await web2.sh('git rev-parse HEAD', { directory: clone })).trim();
    const text = binding
      .replaceAll('shop', 'stall')
      .replace('port = 8080', 'port = 8090')
      .replace(/^minimum_revision = .*/m, `minimum_revision = "${first}"`);
    await writeFile(web2.path('/etc/idunn/bindings/stall.toml'), text);
    await web2.sh('mkdir /srv/stall; idunn up stall --from .', { directory: clone });
    await stage.safeOn(web2, 'stall');
    assert.equal(await page(web2, 'versions', 8_090), 'three');

    const images = () => web1.sh('docker image ls --quiet localhost/idunn-compose/main/stall');
    await until(images, (ids) => ids !== '', { againMs: 500 });
    await web2.sh('idunn remove stall --confirm stall --no-backup --delete-state');
    await until(images, (ids) => ids === '', { againMs: 500 });
  });
});
