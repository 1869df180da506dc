import assert from 'node:assert/strict';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { withoutWebsite, withWebsite } from '@idunn/config';
import { ask, freePort } from '@idunn/router/testing';
import { docker, enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet, type Files } from './lib/compose-project.ts';
import { sitePorts, visit } from './lib/named-sites.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

/** A live start of the version `held` waits for the test's word. A copy has no default route, and goes on. */
const START = `#!/bin/sh
if [ $VERSION = held ] && grep -q '^eth0.00000000' /proc/net/route; then
  until [ -e /tmp/go ]; do sleep 0.1; done
fi
printf $VERSION > /tmp/index.html
exec httpd -f -h /tmp
`;

/** The API writes to a volume, so its old container must stop before the new one starts. */
const shop = (port: number, version: string): Files => ({
  start: START,
  'compose.yaml': `services:
  web: { image: busybox, init: true, command: /start, volumes: ["./start:/start:ro"], environment: { VERSION: front } }
  api:
    image: busybox
    init: true
    command: /start
    volumes: ["./start:/start:ro", "data:/data"]
    environment: { VERSION: ${version} }
    ports: ["127.0.0.1:${port}:80"]
volumes: { data: }
`,
});

test('a published port becomes a website and a port again, and only the changed website waits', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const port = await freePort();
  const project = await addProject(fleet, 'shop', shop(port, 'one'));
  await project.must('up', 'shop', '--yes', '--allow-root', '--website', 'web:80', '--plain-ports');
  const front = await project.url();
  const file = join(fleet.directory, 'bindings/shop.toml');
  const edit = async (change: (text: string) => string) => writeFile(file, change(await readFile(file, 'utf8')));
  /** Only a website reads this header, and refuses the stranger. */
  const api = async (client: string): Promise<string> => {
    const { status, body } = await ask(port, { headers: { 'x-forwarded-for': client } });
    return status === 200 ? body : String(status);
  };
  const [friend, stranger] = ['192.0.2.7', '198.51.100.1'];
  assert.equal(await api(stranger), 'one');

  const website = { to: 'api:80', listen: { host: '127.0.0.1', port }, allow: [friend] };
  await edit((text) => withWebsite(text, 'api', website));
  await project.commit(shop(port, 'two'));
  await project.must('up', 'shop');
  assert.deepEqual([await api(friend), await api(stranger)], ['two', '403']);
  await project.must('rollback', 'shop');
  assert.deepEqual([await api(friend), await api(stranger)], ['one', '403']);

  const before = await project.containers();
  await project.commit(shop(port, 'held'));
  const up = project.must('up', 'shop');
  const during = await until(
    () => project.containers(),
    (found) => found['api']?.id !== before['api']?.id && found['api']?.state === 'running',
    { againMs: 500, limitMs: 120_000 },
  );
  const waiting = api(friend);
  assert.equal(await (await fetch(front)).text(), 'front');
  await docker('exec', during['api']?.id ?? '', 'touch', '/tmp/go');
  assert.equal(await waiting, 'held');
  await up;
  assert.equal((await project.containers())['web']?.id, before['web']?.id);

  await edit((text) => withoutWebsite(text, 'api'));
  await project.commit(shop(port, 'three'));
  await project.must('up', 'shop');
  assert.equal(await api(stranger), 'three');
});

test('a further website gets its certificate by ACME, also if the first has no TLS', {
  skip: skip || NO_PEBBLE,
}, async (t) => {
  const fleet = await composeFleet(t);
  const { tlsPort, httpPort } = sitePorts(fleet);
  const pebble = await startPebble(t, { tlsPort, httpPort });
  await appendFile(join(fleet.directory, 'fleet.toml'), pebble.fleetTable);
  await fleet.daemon();
  const port = await freePort();
  const project = await addProject(fleet, 'shop', shop(port, 'one'));
  await project.must('up', 'shop', '--yes', '--allow-root', '--website', 'web:80', '--plain-ports');

  const [file, name] = [join(fleet.directory, 'bindings/shop.toml'), 'api.example.test'];
  const addresses = { listen: { host: '127.0.0.1', port: tlsPort }, redirect: { host: '127.0.0.1', port: httpPort } };
  const website = { to: 'api:80', ...addresses, names: [name], tls: { acme: true }, allow: ['127.0.0.1'] };
  await writeFile(file, withWebsite(await readFile(file, 'utf8'), 'secure', website));
  const output = await project.must('up', 'shop');
  assert.match(output, /api\.example\.test has a certificate/);
  assert.match(output.replace(/\s+/g, ' '), new RegExp(`website secure do not apply at 127.0.0.1:${port}`));
  assert.equal((await visit(fleet, name, await pebble.root())).body, 'one');
  assert.match(await project.must('certificate', 'list'), /api\.example\.test/);
  assert.equal(await (await fetch(await project.url())).text(), 'front');
});
