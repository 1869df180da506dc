import assert from 'node:assert/strict';
import { existsSync, realpathSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet, refusalOf } from './lib/fleet.ts';
import { notesServer } from './lib/notes.ts';
import { until } from './lib/until.ts';
import { ask } from './lib/world.ts';

test('maintenance, error pages and the access log, from the command line', async (t) => {
  const fleet = await makeFleet(t);
  const daemon = await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 18;
  await addAttended(fleet, {
    target: 'shop',
    files: { 'server.mjs': notesServer('one'), 'public/503.html': 'closed', 'public/maintenance.html': 'soon' },
    service: `path = "server.mjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]
protocol = "http"\nrouted = true\nerror_pages = "public"`,
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
  });
  const idunn = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
    return out;
  };
  const told = (path = '/'): Promise<string> =>
    ask(`http://127.0.0.1:${port}`, path).then(({ status, body }) => `${status} ${body}`, String);
  const comesTo = (answer: string): Promise<unknown> => until(told, (seen) => seen === answer);
  await idunn('up', 'shop');

  await t.test('the access log needs no setting, and shows neither a query nor a secret', async () => {
    await idunn('env', 'set', 'shop', 'HOOK=plum-stone-17', '--secret');
    await told('/hook/plum-stone-17?token=quince');
    await told('/last');
    await until(
      () => idunn('logs', 'shop', '--access'),
      (log) => log.includes('/last'),
    );
    const hook = await idunn('logs', 'shop', '--access', '--grep', 'hook', '--since', '1h');
    assert.match(hook, /^\S+Z 127\.0\.0\.1 GET 127\.0\.0\.1:\d+ \/hook\/.+ 200 3B [\d.]+ms\n$/);
    assert.doesNotMatch(hook, /plum|quince/);
    const { path, status, bytes } = JSON.parse(await idunn('logs', 'shop', '--access', '-n', '1', '--json'));
    assert.deepEqual([path, status, bytes], ['/last', 200, 3]);
  });

  await t.test('maintenance lasts through a deployment, and the death of daemon and router', async () => {
    await idunn('maintenance', 'on', 'shop', '--reason', 'stocktaking');
    assert.equal(await told(), '503 soon');
    await fleet.commit({ 'shop/server.mjs': notesServer('two'), 'shop/public/maintenance.html': 'sooner' });
    await idunn('up', 'shop');
    await comesTo('503 sooner');
    const version = await fleet.client.version();
    assert.ok(version.ok && version.value.helpers.routerPid !== null);
    for (const pid of [daemon, version.value.helpers.routerPid]) process.kill(pid, 'SIGKILL');
    await until(
      () => fleet.client.version(),
      ({ ok }) => !ok,
    );
    await fleet.daemon();
    assert.equal(await told(), '503 sooner');
    assert.match((await fleet.idunn('status', 'shop')).out, /maintenance by .*: stocktaking; requests get 503/);
    await idunn('maintenance', 'off', 'shop');
    assert.equal(await told(), '200 two');
    assert.match(await idunn('history', 'shop'), /maintenance .* on .*stocktaking[^]*maintenance .* off/);
  });

  await t.test('a page that is too large stops the build, and a target that is down shows its page', async () => {
    await fleet.commit({ 'shop/public/502.html': 'x'.repeat(300_000) });
    assert.equal(refusalOf((await fleet.up('shop')).outcome).code, 'error-pages-unusable');
    await idunn('down', 'shop');
    assert.equal(await told(), '503 closed');
  });

  await t.test('a removal leaves neither log nor maintenance, and a TCP route is refused by name', async () => {
    await idunn('maintenance', 'on', 'shop');
    await idunn('remove', 'shop', '--no-backup', '--confirm', 'shop');
    assert.equal(existsSync(join(fleet.work, 'logs/router.access/shop.log')), false);
    assert.match(await idunn('maintenance', 'off', 'shop'), /was not in maintenance/);
    const binding = join(fleet.directory, 'bindings/shop.toml');
    await writeFile(binding, (await readFile(binding, 'utf8')).replace('[route]', '[route]\nprotocol = "tcp"'));
    for (const words of [
      ['maintenance', 'on', 'shop'],
      ['logs', 'shop', '--access'],
    ]) {
      const { code, err } = await fleet.idunn(...words);
      assert.equal(code, 3);
      assert.match(err, /route-feature-unsupported[^]*TCP/);
    }
  });
});
