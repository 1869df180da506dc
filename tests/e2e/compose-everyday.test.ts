// The features that a project shares with every service. The host has a network of its own, so 80 and 443 are free.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { test } from 'node:test';
import type { Webhook } from '@idunn/client';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, shown, sign, whenShown } from './lib/guestbook.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';
import { until } from './lib/until.ts';

const skip = (await enterComposeHost()) || NO_PEBBLE || NO_SSHD;

const DOMAIN = 'guestbook.localhost';
const [PAGE_PORT, PAGER_PORT] = [7_001, 7_002];
const SETTINGS = `
[page]
listen = { port = ${PAGE_PORT} }

[[notify]]
id = "pager"
webhook = "http://127.0.0.1:${PAGER_PORT}/"
`;
const PATIENTLY = { limitMs: 180_000, againMs: 500 };

async function overHttps(ca: string, path: string): Promise<string> {
  const request = get({ host: '127.0.0.1', servername: DOMAIN, headers: { host: DOMAIN }, path, ca, agent: false });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return text(response);
}

test('a project in everyday use', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  const pebble = await startPebble(t, { httpPort: 80, tlsPort: 443 });
  const notices: string[] = [];
  await using pager = createServer((request, response) => {
    void json(request).then((notice) => {
      notices.push(JSON.stringify(notice));
      return response.writeHead(204, { connection: 'close' }).end();
    });
  }).listen(PAGER_PORT, '127.0.0.1');
  await once(pager, 'listening');
  await appendFile(join(fleet.directory, 'fleet.toml'), SETTINGS + pebble.fleetTable);
  await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', GUESTBOOK);
  const rebind = async (from: string, to: string): Promise<void> => {
    const binding = join(fleet.directory, 'bindings/guestbook.toml');
    await writeFile(binding, (await readFile(binding, 'utf8')).replace(from, to));
    await project.must('up', 'guestbook');
  };

  await t.test('a laptop takes it live with --host, and the clone remembers the server', async (step) => {
    const sshd = await startSshd(step);
    const { IDUNN_HOST: _, ...identity } = sshd.identity('key');
    await writeFile(sshd.authorizedKeys, await readFile(join(sshd.laptop, 'key.pub')));
    const clone = join(sshd.laptop, 'guestbook');
    const onLaptop = async (...argv: readonly string[]): Promise<string> => {
      const { code, out, err } = await sshd.start({ ...identity, IDUNN_FLEET: fleet.directory }, argv).ended;
      assert.equal(code, 0, err + out);
      return out;
    };
    const idunn = (...words: readonly string[]): Promise<string> => onLaptop('env', '-C', clone, 'idunn', ...words);
    await onLaptop('git', 'clone', project.repository, clone);
    await idunn('up', '--host', sshd.url, '--yes', '--allow-root');
    await sign(project, 'first');
    assert.equal(await idunn('exec', 'guestbook', 'sidecar', '--', 'cat', '/entries/all'), 'first\n');
  });

  await t.test('polling deploys a new commit', async () => {
    await rebind('[source]', `[source]\norigin = "${project.repository}"\nref = "refs/heads/main"\npoll = "1s"`);
    await project.commit(guestbookPage('two'));
    await whenShown(project, 'two: first');
  });

  await t.test('a polled commit that fails on the copy sends a notice', async () => {
    const broken = GUESTBOOK_COMPOSE.replace('build: ./web', 'build: ./web\n    command: "false"');
    await project.commit({ 'compose.yaml': broken });
    await until(
      () => notices.join('\n'),
      (all) => all.includes('web exited with code 1'),
      PATIENTLY,
    );
    assert.equal(await shown(project), 'two: first');
    await project.commit({ 'compose.yaml': GUESTBOOK_COMPOSE });
  });

  await t.test('a webhook ends the wait for the next poll', async () => {
    await rebind('poll = "1s"', 'poll = "1h"');
    const { url, secret } = JSON.parse(await project.must('webhook', 'guestbook', '--json')) as Webhook;
    await project.commit(guestbookPage('three'));
    const headers = { 'x-hub-signature-256': `sha256=${createHmac('sha256', secret).update('{}').digest('hex')}` };
    assert.equal((await fetch(String(url), { method: 'POST', headers, body: '{}' })).status, 202);
    await whenShown(project, 'three: first');
  });

  await t.test('the charts get its requests, CPU, memory and data', async () => {
    await until(
      async () => {
        const usage = await fleet.client.usage('guestbook', {});
        return usage.ok ? usage.value.total : assert.fail(usage.refusal.reason);
      },
      (total) => [total.requests, total.memoryBytes, total.dataBytes].every(Boolean) && total.cpuPercent !== null,
      PATIENTLY,
    );
  });

  await t.test('the disk’s contents have its data, and Docker’s images and build cache', async () => {
    const status = await fleet.client.status();
    const machine = status.ok ? status.value.targets.find(({ target }) => target === 'guestbook')?.machine : undefined;
    const answer = await until(
      () => fleet.client.machineDisks(machine?.name ?? 'local'),
      (one) => !one.ok || !one.value.isMeasuring,
      PATIENTLY,
    );
    const contents = answer.ok ? answer.value.disks.flatMap((disk) => disk.contents) : [];
    const measured = contents.flatMap(({ kind, target, isPartial }) => (isPartial ? [] : `${kind} ${target}`));
    for (const one of ['data guestbook', 'builds guestbook', 'images null', 'build-cache null']) {
      assert.ok(measured.includes(one), JSON.stringify(answer));
    }
  });

  await t.test('domain add gets a certificate and replaces no container, and a rollback keeps it', async () => {
    await project.must('up', 'guestbook');
    const [ca, before] = [await pebble.root(), await project.containers()];
    await project.must('domain', 'add', 'guestbook', DOMAIN);
    assert.equal(await overHttps(ca, '/cgi-bin/entries'), 'first\n');
    assert.deepEqual(await project.containers(), before);
    await project.must('rollback', 'guestbook');
    assert.equal(await overHttps(ca, '/'), 'two');
  });
});
