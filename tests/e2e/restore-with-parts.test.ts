import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { mkdir, mkdtempDisposable, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Backups, OffsiteFetched } from '@idunn/client';
import { endFleet } from '../../scripts/lib/end-fleet.mjs';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { NO_MINIO, startMinio } from './lib/minio.ts';
import { until } from './lib/until.ts';

/** It creates its database only at the first write. */
const SERVER = `const [port, file] = process.argv.slice(2);
require('node:http').createServer(({ url }, response) => {
  if (url === '/' && !require('node:fs').existsSync(file)) return response.end('none');
  const database = new (require('node:sqlite').DatabaseSync)(file);
  if (url !== '/') database.exec('PRAGMA user_version = ' + url.slice(1));
  response.end(String(database.prepare('PRAGMA user_version').get().user_version));
  database.close();
}).listen(port, '127.0.0.1');`;

test('an app and its added Redis go back to the same time', async (t) => {
  const fleet = await makeFleet(t);
  await using safe = await mkdtempDisposable(join(tmpdir(), 'idunn-safe-'));
  const port = (offset: number): number => Number(new URL(fleet.url).port) + offset;
  const idunn = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    if (words[0] !== 'exec') t.diagnostic(`$ idunn ${words.join(' ')}\n${err}${out}`);
    assert.equal(code, 0, err + out);
    return out.trim();
  };
  const redis = (...words: string[]) => idunn('exec', 'shop-redis', '--', 'redis-cli', '-p', `${port(17)}`, ...words);
  const shop = async (path = ''): Promise<string> => (await fetch(`http://127.0.0.1:${port(16)}/${path}`)).text();
  const write = (value: string) => Promise.all([shop(value), redis('SET', 'value', value)]);
  const read = () => Promise.all([shop(), redis('GET', 'value')]);
  await mkdir(join(fleet.work, 'shop'));
  await addAttended(fleet, {
    target: 'shop',
    files: { 'main.cjs': SERVER },
    service: `path = "main.cjs"
interpreter = "node"
args = ["{endpoint-port}", "{state-path:db}"]
protocol = "http"
routed = true`,
    health: 'kind = "http"\npath = "/"',
    recipe: '[state]\nschema = "shop/1"\nstore = [{ id = "db", kind = "sqlite", path = "shop.db" }]',
    binding: `[state]\nroot = "${fleet.work}/shop"\n`,
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port: port(16),
  });
  const daemon = await fleet.daemon();
  await idunn('add', 'redis', '--to', 'shop', '--port', `${port(17)}`);
  await idunn('up', 'shop');

  const file = join(fleet.work, 'early.tar.gz');
  const restore = ['restore', 'shop', '--from', file, '--with-parts'];
  await t.test('a backup takes Redis along before the app has created its store', async () => {
    await redis('SET', 'value', 'early');
    await idunn('backup', 'shop', '--to', file);
    assert.equal(JSON.parse((await fleet.idunn('backup', 'shop', '--try', file, '--json')).out).outcome, 'loaded');
  });
  await write('1');

  await t.test('I7: a damaged or missing snapshot restores nothing', async () => {
    const snapshot = await readFile(`${file}.shop-redis`);
    await rm(`${file}.shop-redis`);
    assert.match((await fleet.idunn(...restore)).err, /No backup of a part of shop/);
    await writeFile(`${file}.shop-redis`, snapshot.subarray(0, -40));
    const { out, err } = await fleet.idunn(...restore);
    await writeFile(`${file}.shop-redis`, snapshot);
    assert.match(out + err, /Nothing is restored, because the restore of shop-redis failed/);
    assert.deepEqual(await read(), ['1', '1']);
  });

  await t.test('I6: the restore outlives its command and its daemon', async () => {
    const { transaction } = JSON.parse((await fleet.idunn(...restore, '--detach', '--json')).out);
    const view = () => fleet.client.transaction(transaction);
    await until(view, (one) => one.ok && one.value.phase === 'stopping');
    process.kill(daemon, 'SIGKILL');
    await fleet.daemon();
    await until(view, (one) => one.ok && one.value.result?.outcome === 'done');
    assert.equal(await redis('GET', 'value'), 'early');
    await until(shop, (value) => value === 'none');
  });

  await t.test('the backup from before that restore undoes it for both', async () => {
    const { backups } = JSON.parse(await idunn('backup', 'shop', '--list', '--json')) as Backups;
    await idunn('restore', 'shop', '--from', backups[0]?.file ?? '', '--with-parts');
    assert.deepEqual(await read(), ['1', '1']);
  });

  await t.test('both come back from the bucket, here and on an empty server', { skip: NO_MINIO }, async (its) => {
    const minio = await startMinio(its);
    const key = ['--key', join(safe.path, 'key')];
    const access = [minio.url, ...key, '--credentials-file', minio.credentialsFile];
    await idunn('offsite', 'init', ...access);
    await write('2');
    await idunn('offsite', 'backup');
    await write('3');
    const fetched = await idunn('offsite', 'fetch', 'shop', ...key, '--to', fleet.work, '--json');
    await idunn('restore', 'shop', '--from', (JSON.parse(fetched) as OffsiteFetched).file, '--with-parts');
    assert.deepEqual(await read(), ['2', '2']);

    await write('4');
    await idunn('offsite', 'backup');
    await endFleet({ fleet: fleet.directory, runtime: fleet.runtime, graceMs: 0 });
    execFileSync('chmod', ['-R', 'u+w', fleet.work]);
    for (const name of await readdir(fleet.work)) await rm(join(fleet.work, name), { recursive: true });
    await idunn('offsite', 'restore', ...access, '--yes', '--no-setup');
    assert.deepEqual(await read(), ['4', '4']);

    await redis('CONFIG', 'SET', 'requirepass', 'unknown-to-idunn');
    assert.match((await fleet.idunn('offsite', 'backup')).err, /shop-redis is NOT backed up/);
  });
});
