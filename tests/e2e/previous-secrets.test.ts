import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { appendFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import type { VariableList } from '@idunn/client';
import { addAttended } from './lib/attended.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { piped } from './lib/secrets.ts';
import { until } from './lib/until.ts';

/** With the password `wrong` it does not start, nor with one that a file bans. With `expired` it loses orders. */
const server = (banned: string): string => `import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
const password = process.env.PASSWORD;
if (password === 'wrong' || existsSync('${banned}' + password)) process.exit(1);
createServer(({ method }, response) => {
  response.writeHead(method === 'POST' && (password === 'expired' || process.env.BUG) ? 500 : 200);
  response.end(JSON.stringify({ password, pid: process.pid }));
}).listen(Number(process.env.PORT), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** A service whose old version stops before the new one starts. It runs with the password `right`. */
async function addShop(fleet: Fleet) {
  const port = Number(new URL(fleet.url).port) + 18;
  const banned = join(fleet.work, 'banned-');
  await addAttended(fleet, {
    target: 'shop',
    files: { 'server.mjs': server(banned) },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nrequired_environment = ["PORT"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"\ninterval_ms = 100',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `strategy = "stop-then-start"\nreason = "a test"
[environment]\nPORT = "{endpoint-port}"\n[watch]\nroll_back = true\n`,
  });
  async function idunn(expected: number, ...words: string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, expected, out + err);
    return out + err;
  }
  const url = `http://127.0.0.1:${port}`;
  const served = (): Promise<{ password?: string; pid?: number }> =>
    fetch(url).then(
      async (response) => (response.ok ? ((await response.json()) as object) : {}),
      () => ({}),
    );
  async function afterCrash(): Promise<string | undefined> {
    const { pid = assert.fail() } = await served();
    process.kill(pid, 'SIGKILL');
    return (await until(served, (next) => next.pid !== undefined && next.pid !== pid)).password;
  }
  const status = async () => {
    const answer = await fleet.client.status('shop');
    return answer.ok ? answer.value.targets[0] : undefined;
  };
  const set = (expected: number, password: string) => idunn(expected, 'env', 'set', 'shop', `PASSWORD=${password}`);
  await idunn(0, 'env', 'set', 'shop', 'PASSWORD=right', '--secret');
  await idunn(0, 'up', 'shop');
  return { url, banned, idunn, set, served, afterCrash, status };
}

test('a wrong secret never keeps a service down', async (t) => {
  const fleet = await makeFleet(t);
  const daemon = await fleet.daemon();
  const { url, banned, idunn, set, served, afterCrash, status } = await addShop(fleet);
  const state = async () => {
    const { variables } = JSON.parse(await idunn(0, 'env', 'list', 'shop', '--json')) as VariableList;
    return variables.find(({ name }) => name === 'PASSWORD')?.state;
  };

  /** Deploys a change with which the service loses orders. */
  async function untilRolledBack(assignment: string): Promise<void> {
    let visits = 0;
    const visit = async () => {
      const headers = { 'x-forwarded-for': `203.0.113.${++visits % 9}` };
      await (await fetch(`${url}/orders/${visits}`, { method: 'POST', headers })).text();
    };
    for (let at = 0; at < 30; at++) await visit();
    await idunn(0, 'env', 'set', 'shop', assignment);
    await until(
      () => visit().then(status),
      (seen) => seen?.watch?.state === 'rolled-back',
    );
  }

  await t.test('the old version returns and restarts with its value, also under the next daemon', async () => {
    await idunn(0, 'env', 'set', 'shop', 'PASSWORD=wrong', '--no-restart');
    assert.match(await idunn(6, 'up', 'shop'), /idunn env set shop PASSWORD --previous/);
    assert.deepEqual([(await served()).password, await state()], ['right', 'pending']);
    process.kill(daemon, 'SIGKILL');
    await until(
      () => fleet.client.version(),
      ({ ok }) => !ok,
    );
    await fleet.daemon();
    assert.equal(await afterCrash(), 'right');
    await idunn(0, 'env', 'set', 'shop', 'PASSWORD', '--previous');
    assert.equal(await state(), 'deployed');
  });

  await t.test('the watch rolls back to the previous value, and a rollback by hand does not', async () => {
    await untilRolledBack('PASSWORD=expired');
    assert.deepEqual([await afterCrash(), await state()], ['right', 'deployed']);
    await idunn(0, 'env', 'set', 'shop', 'PASSWORD=newer', 'MODE=other');
    await idunn(0, 'rollback', 'shop');
    assert.equal((await served()).password, 'newer');
  });

  await t.test('env set is accepted while the way back keeps failing, and mends it', async () => {
    await writeFile(`${banned}newer`, '');
    await idunn(4, 'env', 'set', 'shop', 'PASSWORD=wrong', '--detach');
    await until(status, (seen) => seen?.transaction?.phase === 'returning');
    await set(0, 'newest');
    assert.equal((await served()).password, 'newest');
    await rm(`${banned}newer`);
  });

  await t.test('a rotated value does not come back', async () => {
    assert.equal((await piped(fleet, 'unused', 'secret', 'set', 'shop', 'PASSWORD')).code, 0);
    await idunn(0, 'hold', 'engage', 'shop', '--reason', 'a test');
    assert.equal((await piped(fleet, 'rotated', 'secret', 'rotate', 'shop', 'PASSWORD', '--detach')).code, 4);
    await idunn(5, 'cancel', (await status())?.transaction?.id ?? assert.fail());
    await idunn(0, 'hold', 'clear', 'shop');
    assert.equal(await afterCrash(), 'rotated');
    assert.match(await idunn(3, 'env', 'set', 'shop', 'PASSWORD', '--previous'), /no previous value/);
  });

  await t.test('the watch does not bring back a value that a restart has replaced', async () => {
    await idunn(0, 'env', 'set', 'shop', 'MODE=watched');
    assert.equal((await piped(fleet, 'renewed', 'secret', 'set', 'shop', 'PASSWORD')).code, 0);
    await idunn(0, 'restart', 'shop');
    await untilRolledBack('BUG=yes');
    assert.equal((await served()).password, 'renewed');
    await idunn(0, 'env', 'unset', 'shop', 'BUG', '--no-restart');
  });

  await t.test('a previous value is deleted when the watch of the new version ends', async () => {
    async function keptCount(): Promise<unknown> {
      using records = new DatabaseSync(join(fleet.work, 'state/records.sqlite'), { readOnly: true });
      return records.prepare("SELECT count(*) AS count FROM record WHERE kind = 'previous-secret'").get()?.['count'];
    }
    await appendFile(join(fleet.directory, 'bindings/shop.toml'), 'duration = "10s"\n');
    await idunn(0, 'env', 'set', 'shop', 'PASSWORD=last', '--no-restart');
    assert.notEqual(await keptCount(), 0);
    await idunn(0, 'up', 'shop');
    await until(keptCount, (count) => count === 0);
    assert.match((await status())?.watch?.state ?? '', /passed|not-judged/);
  });

  await t.test('a previous value outlasts down, and the next up names it', async () => {
    await idunn(0, 'env', 'set', 'shop', 'PASSWORD=wrong', '--no-restart');
    await idunn(0, 'down', 'shop');
    assert.match(await idunn(5, 'up', 'shop'), /possible cause: .* idunn env set shop PASSWORD --previous/);
    await idunn(0, 'secret', 'set', 'shop', 'PASSWORD', '--previous');
    await idunn(0, 'up', 'shop');
    assert.equal((await served()).password, 'last');
  });
});
