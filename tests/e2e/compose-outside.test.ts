// What a project takes from outside its commit reaches its containers.
import assert from 'node:assert/strict';
import { chmod, chown, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { git } from '../../scripts/lib/ghostlight-source.mjs';
import { enterComposeHost, hostFile } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';

const skip = await enterComposeHost();

const FILES = {
  'compose.yaml': `services:
  web:
    image: busybox
    init: true
    user: "472"
    command: sh -c "touch /data/written /state.db && exec httpd -f -p 8000 -h /www"
    ports: ["8080:8000"]
    env_file: .env
    environment: { FIXED: own }
    volumes:
      - ./theme:/www:ro
      - ./app.yml:/app.yml:ro
      - ./tls.key:/tls.key:ro
      - ./settings.yml:/settings.yml
      - ./data:/data
      - ./state.db:/state.db
`,
  '.gitignore': '.env\napp.yml\ntls.key\nsettings.yml\ndata\nstate.db\ncompose.override.yaml\n',
  '.env': 'KEY=first-key\nspring.profile=prod\n',
  'app.yml': 'first-file\n',
  'tls.key': 'private\n',
  'settings.yml': 'initial\n',
  'state.db': '',
  'compose.override.yaml': 'services:\n  web: { environment: { MORE: overridden } }\n',
};

test('ignored files, owners and a submodule are deployed, and env set has an effect or fails', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const [shop, theme] = [
    await addProject(fleet, 'shop', FILES),
    await addProject(fleet, 'theme', { 'index.html': 'themed' }),
  ];
  const here = (path: string): string => join(shop.repository, path);
  git(shop.repository, '-c', 'protocol.file.allow=always', 'submodule', '--quiet', 'add', theme.repository, 'theme');
  await shop.commit({});
  await mkdir(here('data'));
  for (const path of ['data', 'state.db', 'settings.yml']) await chown(here(path), 472, 472);
  await chmod(here('tls.key'), 0o600);
  const inWeb = async (line: string) => (await shop.idunn('exec', 'shop', 'web', '--', 'sh', '-c', line)).out;
  const seen = () => inWeb('echo $KEY $MORE $(cat /app.yml /settings.yml)');

  const asked = await shop.idunn('up', 'shop', '--yes', '--allow-root');
  assert.notEqual(asked.code, 0);
  assert.match(asked.err, /--store compose\.override\.yaml/);
  await shop.must('up', 'shop', '--yes', '--allow-root', '--accept', 'ignore:compose.override.yaml');
  assert.equal(await (await fetch(await shop.url())).text(), 'themed');
  assert.equal(await seen(), 'first-key first-file initial\n');
  assert.equal(await inWeb('echo saved >> /settings.yml && stat -c "%u %a" /tls.key'), '0 600\n');
  const backup = hostFile('shop.tar.gz');
  await shop.must('backup', 'shop', '--to', backup);
  await inWeb('echo late >> /settings.yml');

  await shop.must('env', 'set', 'shop', 'KEY=second-key');
  const overridden = await shop.idunn('env', 'set', 'shop', 'FIXED=other');
  assert.notEqual(overridden.code, 0);
  assert.match(overridden.err, /web keeps another value of FIXED/);

  await writeFile(here('app.yml'), 'second-file\n');
  const output = await shop.must('up', 'shop', '--yes', '--store', 'compose.override.yaml');
  assert.doesNotMatch(output, /first-key|second-key|second-file/);
  assert.equal(await seen(), 'second-key overridden second-file initial saved late\n');
  await shop.must('restore', 'shop', '--from', backup);
  assert.equal(await seen(), 'second-key overridden second-file initial saved\n');
});

test('a key that a container adds to its mounted .env outlasts a stop, and is in a backup', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const shop = await addProject(fleet, 'shop', {
    'compose.yaml': `services:
  web:
    image: busybox
    init: true
    command: httpd -f -p 8000
    ports: ["8080:8000"]
    volumes: ["./.env:/app/.env", "data:/data"]
volumes: { data: {} }
`,
    '.gitignore': '.env\n',
    '.env': 'TITLE=Shop\n',
  });
  await shop.firstUp();
  const inWeb = async (line: string) => (await shop.idunn('exec', 'shop', 'web', '--', 'sh', '-c', line)).out;
  await inWeb('echo APP_KEY=first >> /app/.env');
  const backup = hostFile('with-key.tar.gz');
  await shop.must('backup', 'shop', '--to', backup);
  await inWeb('echo LATER=second >> /app/.env');

  await shop.must('down', 'shop');
  await shop.must('up', 'shop', '--yes');
  assert.equal(await inWeb('cat /app/.env'), 'TITLE=Shop\nAPP_KEY=first\nLATER=second\n');
  await shop.must('restore', 'shop', '--from', backup);
  assert.equal(await inWeb('cat /app/.env'), 'TITLE=Shop\nAPP_KEY=first\n');
});

test('a commit replaces a tracked file that the app has changed only by consent', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const shop = await addProject(fleet, 'shop', {
    'compose.yaml': `services:
  web: { image: busybox, init: true, command: httpd -f -h /data, ports: ["8080:80"], volumes: ["./data:/data"] }
`,
    'data/index.html': 'seed',
  });
  await shop.firstUp();
  const page = async () => (await fetch(await shop.url())).text();
  await shop.must('exec', 'shop', 'web', '--', 'sh', '-c', 'printf orders > /data/index.html');
  await shop.commit({ 'data/index.html': 'new seed' });

  const asked = await shop.idunn('up', 'shop', '--yes');
  assert.match(asked.out, /--accept overwrite:\.\/data\/index\.html/);
  assert.equal(await page(), 'orders');
  const output = await shop.must('up', 'shop', '--yes', '--accept', 'overwrite:./data/index.html');
  assert.match(output, /conflicts\/.*index\.html/);
  assert.equal(await page(), 'new seed');
});
