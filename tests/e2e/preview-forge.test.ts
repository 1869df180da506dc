import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import type { Webhook } from '@idunn/client';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import { makeFleet } from './lib/fleet.ts';
import { NO_GITEA, startGitea } from './lib/gitea.ts';
import { needsGroups } from './lib/groups.ts';
import { addNotes } from './lib/notes.ts';
import { addOrders, BREAKING, COMPATIBLE, rebindOrders } from './lib/orders.ts';
import { until } from './lib/until.ts';

/** A fleet with the service `notes`, which is not deployed yet. */
async function notesFleet(t: TestContext) {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const notes = await addNotes(fleet);
  const port = Number(new URL(fleet.url).port);
  const binding = join(fleet.directory, 'bindings/notes.toml');
  const idunn = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return out;
  };
  return {
    fleet,
    notes,
    port,
    idunn,
    bind: async (change: (text: string) => string) => writeFile(binding, change(await readFile(binding, 'utf8'))),
    listen: () => appendFile(join(fleet.directory, 'fleet.toml'), `\n[page]\nlisten = { port = ${port + 17} }\n`),
    webhook: async (...words: string[]) => JSON.parse(await idunn('webhook', 'notes', '--json', ...words)) as Webhook,
    serves: (text: string) =>
      until(
        () => notes.served(),
        (served) => served === text,
      ),
  };
}

async function deliver(url: string | null, secret: string, body: string = '{}'): Promise<[number, string]> {
  const headers = { 'x-hub-signature-256': `sha256=${createHmac('sha256', secret).update(body).digest('hex')}` };
  const answer = await fetch(url ?? '', { method: 'POST', headers, body });
  return [answer.status, await answer.text()];
}

test('a signed webhook is only a hint to look at the origin', async (t) => {
  const { fleet, notes, idunn, bind, listen, webhook, serves } = await notesFleet(t);
  await idunn('up', 'notes');
  const first = await idunn('webhook', 'notes');
  assert.match(first, /none yet.*idunn dashboard domain NAME.*A push does not deploy notes/s);
  await listen();
  const { url, secret } = await webhook();
  assert.ok(first.includes(secret));
  const asked = async (): Promise<number> => {
    const history = await fleet.client.history({ subject: 'notes', limit: 1_000 });
    assert.ok(history.ok && !JSON.stringify(history.value).includes(secret));
    return history.value.entries.filter(({ kind, actor }) => kind === 'command.accepted' && actor === 'poll').length;
  };

  await t.test('a stranger cannot tell a service from none', async () => {
    const wrong = await deliver(url, 'a guess');
    assert.equal(wrong[0], 401);
    for (const other of ['ghostlight', 'nobody', '', '%00']) {
      assert.deepEqual(await deliver(`${url?.replace(/notes$/, other)}`, secret), wrong);
    }
    assert.equal((await fleet.idunn('webhook', 'nobody')).code, 3);
    assert.doesNotMatch(await idunn('secret', 'list'), /webhook/);
  });

  await t.test('a body of 25 MiB fits, and no larger one', async () => {
    const body = ' '.repeat(25 * 1024 * 1024);
    assert.deepEqual([(await deliver(url, secret, body))[0], (await deliver(url, secret, `${body} `))[0]], [202, 413]);
  });

  await t.test('without source.poll it deploys nothing, and with it the head, once', async () => {
    const old = await notes.release('old');
    assert.equal((await deliver(url, secret))[0], 202);
    // A restart gives a deployment the time to begin, and would wait behind it.
    await idunn('restart', 'notes');
    assert.deepEqual([await notes.served(), await asked()], ['nothing', 0]);
    await notes.release('head');
    await bind((text) => text.replace('[source]', '[source]\npoll = "1d"'));
    const payload = JSON.stringify({ ref: 'refs/heads/main', after: old });
    await Promise.all(Array.from({ length: 20 }, () => deliver(url, secret, payload)));
    await serves('head');
    assert.equal(await asked(), 1);
  });

  await t.test('a push during a deployment follows it', async () => {
    await idunn('freeze', 'engage', 'notes', '--reason', 'to hold a deployment');
    await notes.release('held');
    await deliver(url, secret);
    await until(asked, (count) => count === 2);
    await notes.release('last');
    await deliver(url, secret);
    await idunn('freeze', 'clear', 'notes');
    await serves('last');
  });

  await t.test('--rotate ends the old secret', async () => {
    const next = await webhook('--rotate');
    assert.deepEqual([(await deliver(url, secret))[0], (await deliver(url, next.secret))[0]], [401, 202]);
  });
});

test('a push to a real forge is deployed, and its commit gets a status', { skip: NO_GITEA }, async (t) => {
  const { fleet, notes, port, idunn, bind, listen, webhook, serves } = await notesFleet(t);
  const forge = await startGitea(t, port + 16);
  const store = async (name: string, value: string): Promise<void> => {
    const secrets = [{ name, value: Buffer.from(`${value}\n`).toString('base64') }];
    assert.ok((await fleet.client.setSecrets('notes', { secrets })).ok);
  };
  const doctor = async (): Promise<string> => {
    const answer = await fleet.client.doctor();
    const line = answer.ok ? answer.value.checks.find(({ check }) => check === 'commit statuses') : undefined;
    return `${line?.verdict} ${line?.detail}`;
  };
  type Status = Record<'id' | 'status' | 'context' | 'description' | 'target_url', string>;
  const statusOf = async (commit: string, state: string): Promise<string[]> => {
    const read = async () =>
      (await forge.api<{ statuses: Status[] | null }>('GET', `/commits/${commit}/status`)).statuses;
    const [one] = (await until(read, (all) => all?.[0]?.status === state, { againMs: 250 })) ?? [];
    return one === undefined ? [] : [one.context, one.description, one.target_url];
  };
  const push = async (commit: string): Promise<string> => forge.push(fleet.repository).then(() => commit);

  await push('');
  const source = `"${forge.origin}"\nca_file = "${forge.certificate}"\ntoken = { secret = "read" }\npoll = "1d"`;
  const table = '[forge]\nkind = "gitea"\ntoken = { secret = "forge-token" }\n';
  await bind((text) => text.replace(/(?<=^origin = ).*$/m, source) + table);
  await store('read', forge.token);
  assert.equal(await doctor(), 'bad notes: the token forge-token is not set');
  await store('forge-token', 'expired');
  await idunn('up', 'notes');
  await until(doctor, (line) => line === 'bad notes: the last status was refused: HTTP 401');
  await store('forge-token', forge.token);
  assert.match(await doctor(), /^good/);

  await listen();
  const { url, secret } = await webhook();
  for (const type of ['json', 'form']) {
    const config = { url, secret, content_type: type };
    const hook = await forge.api<{ id: number }>('POST', '/hooks', { type: 'gitea', active: true, config });
    const commit = await push(await notes.release(`sent as ${type}`));
    await serves(`sent as ${type}`);
    assert.deepEqual(await statusOf(commit, 'success'), ['idunn/notes', 'Deployed', `http://127.0.0.1:${port + 18}`]);
    if (type === 'json') await forge.api('DELETE', `/hooks/${hook.id}`);
  }

  await idunn('freeze', 'engage', 'notes', '--reason', 'to hold a deployment');
  const held = await push(await notes.release('held'));
  assert.equal((await statusOf(held, 'pending'))[1], 'Deploying');
  await idunn('freeze', 'clear', 'notes');
  await statusOf(held, 'success');

  const broken = await push(await notes.release('broken', 'console.log("the output"); process.exit(1);'));
  assert.match((await statusOf(broken, 'failure'))[1] ?? '', /^The deployment failed \([a-z-]+\)$/);
  const unplanned = await push(await fleet.commit({ 'deployment/notes.toml': 'no recipe' }));
  await statusOf(unplanned, 'failure');
  assert.equal(await doctor(), 'good notes: the forge took the last status');
});

test('a status says what the rehearsal of a migration found', { skip: needsGroups || noPostgres() }, async (t) => {
  const descriptions = new Map<string | undefined, string>();
  await using github = createServer((request, response) => {
    void json(request).then((body) => {
      descriptions.set(request.url?.split('/').at(-1), (body as { description: string }).description);
      return response.writeHead(201).end();
    });
  }).listen(0, '127.0.0.1');
  await once(github, 'listening');
  await using server = await startPostgres();
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const orders = await addOrders(fleet, server.url);
  assert.equal((await fleet.up('orders')).code, 0);
  const api = `http://127.0.0.1:${(github.address() as AddressInfo).port}`;
  await rebindOrders(fleet, (text) => `${text}\n[forge]\nkind = "github"\napi = "${api}"\ntoken = { secret = "t" }\n`);
  assert.ok((await fleet.client.setSecrets('orders', { secrets: [{ name: 't', value: btoa('word') }] })).ok);
  const deployed = async (commit: string): Promise<string> => {
    const { code, outcome } = await fleet.up('orders');
    assert.equal(code, 0, JSON.stringify(outcome));
    return until(
      () => descriptions.get(commit) ?? '',
      (text) => text.startsWith('Deployed'),
    );
  };
  assert.equal(await deployed(await fleet.commit({ 'orders/notes.txt': 'no migration' })), 'Deployed');
  assert.match(await deployed(await orders.migrate(COMPATIBLE)), /Migration: old version survives it; no pause$/);
  assert.match(await deployed(await orders.migrate(BREAKING)), /old version must stop first; expected pause \d/);
});
