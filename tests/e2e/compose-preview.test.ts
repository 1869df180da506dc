import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { docker, enterComposeHost, noImages } from './lib/compose-host.ts';
import { CUSTOMER, DB_PASSWORD, filesWith, previewedProject } from './lib/compose-preview.ts';
import { inEngine } from './lib/compose-project.ts';
import { until } from './lib/until.ts';

const skip = (await enterComposeHost()) || noImages('nginx');

const composeFile = (web: string): string => `services:
  web: { ${web}, ports: ['8080:80'], environment: [DB_PASSWORD] }
volumes: { pages: {} }
`;
const FILES = {
  '.gitignore': '.env\n',
  '.env': `DB_PASSWORD=${DB_PASSWORD}\n`,
  'compose.yaml': composeFile("image: busybox, command: httpd -f -p 80 -h /pages, volumes: ['pages:/pages']"),
};
const scrubbing = (script: string): string => `data = "copy"\nuploads = true\nscrub = ["sh", "-c", "${script}"]`;

test('a scrub that fails or is killed leaves nothing', { skip }, async (t) => {
  const shop = await previewedProject(t, FILES);
  const { fleet } = shop;
  await shop.must('exec', 'shop', '--', 'sh', '-c', `echo ${CUSTOMER} > /pages/index.html`);
  await shop.must('backup', 'shop');
  await shop.push('change', {});
  const root = await shop.stateRoot();
  const copies = () =>
    filesWith(fleet.work, CUSTOMER).filter((file) => file.endsWith('index.html') && !file.startsWith(`${root}/`));
  const failures = {
    'echo no $DB_PASSWORD >&2; exit 3': /The scrub failed: in web: no /,
    'echo $DB_PASSWORD > /pages/config': /volumes\/pages\/config holds production’s DB_PASSWORD/,
  };
  for (const [script, words] of Object.entries(failures)) {
    await shop.allow(scrubbing(script));
    const { code, out, err } = await shop.idunn('preview', 'up');
    assert.notEqual(code, 0);
    assert.match(out + err, words);
    assert.ok(!(out + err).includes(DB_PASSWORD));
    await until(
      () => readdirSync(join(fleet.directory, 'bindings')),
      (names) => names.length === 1,
    );
    assert.deepEqual(copies(), []);
    assert.equal((await inEngine(fleet, 'container')).length, 1);
  }

  await shop.allow(scrubbing('sleep 600'));
  const interrupted = shop.idunn('preview', 'up');
  const processes = () => docker('top', `idunn-backup_${fleet.id}_shop_web_1`).catch(() => '');
  await until(processes, (listed) => listed.includes('sleep 600'), { againMs: 250 });
  assert.equal(copies().length, 1);
  await shop.allow(scrubbing('printf nobody > /pages/index.html'));
  process.kill(shop.daemonPid, 'SIGKILL');
  await until(
    () => existsSync(`/proc/${shop.daemonPid}`),
    (exists) => !exists,
  );
  await fleet.daemon();
  await interrupted;
  assert.match(await shop.must('preview', 'up'), /may still hold deleted data/);
  assert.equal(await shop.visit('change'), '200 nobody');
  assert.deepEqual(copies(), []);
  await until(
    () => inEngine(fleet, 'container'),
    (all) => all.length === 2,
    { againMs: 250 },
  );
});

test('a stock image runs without root, and one that needs root is told what to do', { skip }, async (t) => {
  const shop = await previewedProject(t, FILES);
  await shop.allow('memory_bytes = 67108864\nseed = ["sh", "-c", "printf seeded > /pages/index.html"]');
  await shop.push('change', { 'compose.yaml': composeFile('image: busybox, command: chown nobody /tmp') });
  const { out, err } = await shop.idunn('preview', 'up');
  assert.match(out + err, /A preview has no root/);

  await shop.push('change', {
    'conf/site.conf': 'server { listen 80; root /pages; }\n',
    'compose.yaml': composeFile("image: nginx, mem_limit: 1g, volumes: ['pages:/pages', './conf:/etc/nginx/conf.d']"),
  });
  await shop.must('preview', 'up');
  assert.equal(await shop.visit('change'), '200 seeded');
  const { web } = await (await shop.service('change')).containers();
  assert.equal(await docker('inspect', '--format', '{{.HostConfig.Memory}}', web?.id ?? ''), '67108864');

  // This is how the engine runs a step of a Dockerfile that has set production's labels.
  const { id } = shop.fleet;
  const labels = [
    `com.docker.compose.project=idunn_${id}_shop`,
    'com.docker.compose.service=forged',
    `idunn.compose.fleet=${id}`,
    'idunn.compose.target=shop',
  ];
  await docker(
    'run',
    '--detach',
    '--network=none',
    ...labels.map((one) => `--label=${one}`),
    'busybox',
    'sleep',
    '600',
  );
  assert.match((await shop.idunn('exec', 'shop', 'forged', '--', 'true')).err, /has no container forged/);
});
