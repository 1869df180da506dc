// Follows the guides on operating a Compose project. With IDUNN_MANUAL set, it prints the
// terminal, from which the pages take their output.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { git } from '../../scripts/lib/ghostlight-source.mjs';
import { docker, enterComposeHost, hostFile } from './lib/compose-host.ts';
import { commandsIn, follow } from './lib/compose-page.ts';
import { addProject, composeFleet, type Files, type Project } from './lib/compose-project.ts';
import type { Fleet } from './lib/fleet.ts';
import { addSecondMachine } from './lib/second-docker.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const COMPOSE = `services:
  web:
    build: .
    init: true
    ports: ["127.0.0.1:8080:80"]
    volumes: ["uploads:/uploads"]
  worker:
    image: busybox
    init: true
    restart: always
    command: sh -c 'echo waiting for jobs; sleep 1d'
volumes: { uploads: {} }
`;

const website = (version: string): Files => ({
  Dockerfile: `FROM busybox
RUN mkdir /www && echo ${version} > /www/index.html
CMD echo listening on port 80; exec httpd -f -h /www
`,
});

async function editBinding({ fleet }: Project, from: string, to: string): Promise<void> {
  const file = join(fleet.directory, 'bindings/shop.toml');
  await writeFile(file, (await readFile(file, 'utf8')).replace(from, to));
}

const served = async (project: Project): Promise<string> => (await (await fetch(await project.url())).text()).trim();

const whenRollout = ({ idunn }: Project, state: string): Promise<unknown> =>
  until(
    () => idunn('rollout', 'status', 'shop'),
    ({ out }) => out.includes(state),
    { againMs: 1_000, limitMs: 180_000 },
  );

async function liveShop(fleet: Fleet): Promise<Project> {
  await fleet.daemon();
  const shop = await addProject(fleet, 'shop', { 'compose.yaml': COMPOSE, ...website('one') });
  await shop.firstUp();
  await shop.must('exec', 'shop', 'web', '--', 'touch', '/uploads/invoice.pdf');
  return shop;
}

test('the guides on operating a project do what they say', { skip }, async (t) => {
  const shop = await liveShop(await composeFleet(t));

  await t.test('logs and a command', async () => {
    await follow(shop, 'logs', 'idunn logs shop --lines');
    await follow(shop, 'logs', 'idunn exec shop');
  });

  await t.test('backups', async () => {
    const archive = hostFile('shop.tar.gz');
    await follow(shop, 'backups', 'idunn backup shop', { '/mnt/shop.tar.gz': archive });
    const listed = execFileSync('tar', ['-tzf', archive], { encoding: 'utf8' }).split('\n');
    const shown = commandsIn('backups', 'tar -tzf').flatMap(({ output }) => output);
    assert.deepEqual(
      shown.filter((line) => line !== '…' && !listed.includes(line)),
      [],
    );
  });

  await t.test('a rollback, and the history', async () => {
    const second = await shop.commit(website('two'));
    await shop.must('up', 'shop');
    await follow(shop, 'rollback', 'idunn release list shop', { '--to fcf9c01': `--to ${second}` });
    assert.equal(await served(shop), 'two');
    await follow(shop, 'logs', 'idunn history shop');
  });

  await t.test('replicas', async () => {
    await editBinding(shop, '[state]\n', '[state]\nshared_writers = true\n');
    await follow(shop, 'replicas', 'idunn scale shop');
    await shop.must('scale', 'shop', 'web=default', 'worker=default');
  });

  await t.test('a canary rollout', async () => {
    await follow(shop, 'rollouts', 'idunn rollout enable');
    await shop.commit(website('three'));
    await shop.idunn('up', 'shop', '--detach');
    await whenRollout(shop, ' s of 5 min');
    await follow(shop, 'rollouts', 'idunn rollout status');
    await whenRollout(shop, 'promoted');
    await shop.must('rollout', 'disable', 'shop');
  });

  await t.test('a split', async () => {
    await shop.commit(website('four'));
    await follow(shop, 'rollouts', 'idunn up shop --split');
    await whenRollout(shop, 'promoted after a split');
    assert.equal(await served(shop), 'four');
  });

  await t.test('a hold leaves the other containers their restart policy', async () => {
    await shop.drained();
    const { worker } = await shop.containers();
    await shop.must('hold', 'engage', 'shop', '--reason', 'forensics');
    await docker('kill', worker?.id ?? '');
    await until(shop.containers, ({ worker: now }) => now?.state === 'running' && now.startedAt !== worker?.startedAt, {
      againMs: 500,
    });
    await shop.must('hold', 'clear', 'shop');
  });

  await t.test('a stop', async () => {
    await follow(shop, 'operating', 'idunn down');
    assert.deepEqual(await shop.containers(), {});
    await shop.must('up', 'shop');
  });

  await t.test('a preview', async () => {
    const origin = `[source]\norigin = "${shop.repository}"\nref = "refs/heads/main"\n`;
    const previews = `[previews]\ndomain = "previews.localhost"\n\n${origin}`;
    await editBinding(shop, '[source]\n', previews);
    git(shop.repository, 'switch', '--quiet', '--create', 'new-cart');
    await shop.commit(website('cart'));
    await follow(shop, 'previews', 'idunn preview up');
    await shop.must('preview', 'down');
  });
});

test('the guide to a move does what it says', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  const raven = await addSecondMachine(t, fleet, join(fleet.directory, 'data'));
  const shop = await liveShop(fleet);
  // The old machine forwards no route that listens only on loopback.
  await editBinding(shop, 'host = "127.0.0.1"', 'host = "0.0.0.0"');
  await shop.must('up', 'shop');
  assert.ok(await raven.allow(await shop.idunn('move', 'shop', 'raven', '--yes')));
  await follow(shop, 'move-service', 'idunn move shop');
  assert.ok(existsSync(join(raven.disk, 'shop/data/volumes/uploads/invoice.pdf')));
});
