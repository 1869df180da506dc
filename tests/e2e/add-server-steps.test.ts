import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeFleet } from './lib/fleet.ts';
import { lives } from './lib/lives.ts';
import { until } from './lib/until.ts';

const skip = !existsSync('/usr/sbin/mariadbd') && 'it needs MariaDB';

test('a port that cannot start is taken back, and a new daemon completes an addition', { skip }, async (t) => {
  const fleet = await makeFleet(t);
  const daemon = await fleet.daemon();
  const bindings = join(fleet.directory, 'bindings');
  const textOf = (target: string) => readFile(join(bindings, `${target}.toml`), 'utf8');
  const add = (...words: readonly string[]) => fleet.idunn('add', 'mariadb', '--to', 'ghostlight', ...words);
  const app = await textOf('ghostlight');
  const other = createServer();
  await once(other.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void other.close());
  const { port } = other.address() as AddressInfo;
  const hasPort = async () => (await textOf('ghostlight-mariadb')).includes(`port = ${port} `);

  const failed = await add('--port', String(port));
  assert.notEqual(failed.code, 0);
  assert.match(failed.err, /ghostlight-mariadb did not start, so ghostlight is as it was/);
  assert.equal(await hasPort(), false);

  const take = async (step: 'prepare' | 'undo') => {
    const operator = { step, replace: false, port, tree: null };
    const taken = await fleet.client.addServer('ghostlight', { kind: 'mariadb', variables: [], operator });
    assert.ok(taken.ok, JSON.stringify(taken));
  };
  await take('prepare');
  assert.equal(await hasPort(), true);
  process.kill(daemon, 'SIGKILL');
  await until(
    () => lives(daemon),
    (is) => !is,
  );
  await fleet.daemon();
  await take('prepare');
  await take('undo');
  assert.equal(await hasPort(), false);
  assert.equal(await textOf('ghostlight'), app);

  const added = await add('--json');
  assert.equal(added.code, 0, added.out + added.err);
  assert.deepEqual(JSON.parse(added.out).written, [join(bindings, 'ghostlight.toml')]);
  assert.deepEqual((await readdir(bindings)).toSorted(), ['ghostlight-mariadb.toml', 'ghostlight.toml']);
});
