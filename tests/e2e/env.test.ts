import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { chmod, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { VariableList } from '@idunn/client';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';
import { json } from './lib/world.ts';

const NODE = realpathSync(process.execPath);

const server = (version: string): string => `import { createServer } from 'node:http';
import { readFileSync } from 'node:fs';
if (process.env.BREAK) process.exit(1);
const built = readFileSync(new URL('built', import.meta.url), 'utf8');
const answer = JSON.stringify({ ...process.env, pid: process.pid, built, version: '${version}' });
createServer((_, response) => response.end(answer))
  .listen(Number(process.env.PORT), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

test('env changes a variable of the commit that serves, without a commit or a build', async (t) => {
  const fleet = await makeFleet(t);
  const daemon = await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 18;
  await addAttended(fleet, {
    target: 'shop',
    files: {
      'server.mjs': server('one'),
      'build.mjs': `import { writeFileSync } from 'node:fs';\nwriteFileSync('shop/built', crypto.randomUUID());\n`,
    },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nrequired_environment = ["PORT", "MODE"]\n' +
      'protocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"\ninterval_ms = 200',
    recipe:
      '[runner.build]\nprograms = ["node"]\n[[step]]\nid = "b"\nprofile = "build"\nargv = ["node", "shop/build.mjs"]\n',
    interpreter: { name: 'node', path: NODE },
    port,
    binding: `[runner.build]\nkind = "host-native"\nallowed_programs = { node = "${NODE}" }
[environment]\nMODE = "live"\n# Idunn chooses it.\nPORT = "{endpoint-port}"\nIDLE = "not asked for" # by hand\n`,
  });
  const binding = join(fleet.directory, 'bindings/shop.toml');
  await writeFile(binding, (await readFile(binding, 'utf8')).replaceAll('\n', '\r\n'));
  const served = (): Promise<Record<string, string>> => json(`http://127.0.0.1:${port}`, '/');
  const idunn = async (expected: number, ...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, expected, out + err);
    return out + err;
  };
  const states = async (): Promise<Record<string, string>> => {
    const { variables } = JSON.parse(await idunn(0, 'env', 'list', 'shop', '--json')) as VariableList;
    return Object.fromEntries(variables.map(({ name, state }) => [name, state]));
  };

  assert.match(await idunn(0, 'env', 'set', 'shop', 'EMPTY='), /shop is not running\. idunn up shop/);
  await idunn(0, 'up', 'shop');
  const first = await served();
  assert.deepEqual([first['EMPTY'], first['IDLE']], ['', undefined]);
  await fleet.commit({ 'shop/server.mjs': server('two') });

  await t.test('a value stays text, and the file keeps its comments and line ends', async () => {
    const odd = `a=b {endpoint-port} "c" 'd' \\n\n$HOME`;
    await idunn(0, 'env', 'set', 'shop', `ODD=${odd}`);
    const { ODD, version, built } = await served();
    assert.deepEqual([ODD, version, built], [odd, 'one', first['built']]);
    assert.match(await readFile(binding, 'utf8'), /# Idunn chooses it\.\r\n.*\r\n.*# by hand\r\nEMPTY = .*\r\nODD = /);
    assert.equal((await stat(binding)).mode & 0o777, 0o600);
    await idunn(0, 'verify', 'shop');
  });

  await t.test('a secret is in neither the binding nor any output, and stays a secret', async () => {
    let said = await idunn(0, 'env', 'set', 'shop', '_KEY=quince-jam-1', '--secret');
    said += await idunn(0, 'env', 'set', 'shop', '_KEY=quince-jam-2', '--no-restart');
    assert.equal((await served())['_KEY'], 'quince-jam-1');
    const expected = {
      EMPTY: 'deployed',
      IDLE: 'not-asked',
      MODE: 'deployed',
      ODD: 'deployed',
      PORT: 'deployed',
      _KEY: 'pending',
    };
    assert.deepEqual(await states(), expected);
    said += await idunn(0, 'env', 'set', 'shop', '_KEY=quince-jam-3', '--json');
    const { _KEY, built } = await served();
    assert.deepEqual([_KEY, built], ['quince-jam-3', first['built']]);
    said += (await idunn(0, 'env', 'list', 'shop')) + (await idunn(0, 'history', 'shop', '--full'));
    assert.doesNotMatch(said + (await readFile(binding, 'utf8')), /quince/);
  });

  await t.test('what looks secret is stored as a secret, unless the operator says that it is none', async () => {
    await idunn(0, 'env', 'set', 'shop', 'DB_PASSWORD=medlar-1', 'CACHE=redis://:medlar-2@cache', 'AUTH_MODE=ldap');
    await idunn(0, 'env', 'set', 'shop', 'MAP_KEY=for-all', '--no-secret', '--no-restart');
    await idunn(0, 'env', 'set', '--shared', 'SMTP_PASS=medlar-3');
    await idunn(0, 'env', 'set', 'shop', 'SMTP_PASS', '--from-shared');
    assert.partialDeepStrictEqual(await served(), {
      DB_PASSWORD: 'medlar-1',
      CACHE: 'redis://:medlar-2@cache',
      SMTP_PASS: 'medlar-3',
    });
    const listed = (await idunn(0, 'env', 'list', 'shop')) + (await idunn(0, 'env', 'list', '--shared'));
    assert.match(listed, /AUTH_MODE +ldap[^]*MAP_KEY +for-all/);
    assert.doesNotMatch(listed + (await readFile(binding, 'utf8')), /medlar/);
  });

  await t.test('a password that an earlier version stored as text becomes a secret, and nothing restarts', async () => {
    const line = 'OLD_TOKEN = { text = "sloe-1", always = true }';
    await writeFile(binding, (await readFile(binding, 'utf8')).replace('MODE = "live"', `$&\r\n${line}`));
    await idunn(0, 'restart', 'shop');
    const [before, earlier] = [
      await served(),
      /release +(?:sha256:)?(\w{12})/.exec(await idunn(0, 'inspect', 'shop'))?.[1],
    ];
    await chmod(binding, 0o644);
    process.kill(daemon, 'SIGKILL');
    await until(
      () => fleet.client.version(),
      (answer) => !answer.ok,
    );
    await fleet.daemon();
    await until(
      () => stat(binding),
      ({ mode }) => (mode & 0o077) === 0,
    );
    assert.deepEqual(await served(), before);
    assert.match(await idunn(0, 'env', 'list', 'shop'), /MAP_KEY +for-all[^]*OLD_TOKEN +\(secret OLD_TOKEN\)/);
    assert.doesNotMatch(await idunn(0, 'inspect', 'shop', '--json'), /sloe/);
    await idunn(0, 'restart', 'shop');
    assert.equal((await served())['OLD_TOKEN'], 'sloe-1');
    await idunn(0, 'env', 'set', 'shop', 'OLD_TOKEN=sloe-2');
    await idunn(0, 'env', 'set', 'shop', 'OLD_TOKEN', '--from', earlier ?? assert.fail());
    assert.equal((await served())['OLD_TOKEN'], 'sloe-1');
    assert.doesNotMatch(await readFile(binding, 'utf8'), /sloe/);
  });

  await t.test('a change that does not start leaves the old process, the binding and the secrets', async () => {
    const before = [await readFile(binding, 'utf8'), await states()];
    const said = await idunn(5, 'env', 'set', 'shop', 'BREAK=yes', '_KEY=other', 'NEW_TOKEN=abcdefgh');
    assert.match(said, /The settings stay as they were/);
    assert.equal((await served())['BREAK'], undefined);
    assert.deepEqual([await readFile(binding, 'utf8'), await states()], before);
    assert.doesNotMatch(await idunn(0, 'secret', 'list', 'shop'), /NEW_TOKEN/);
    await idunn(0, 'env', 'set', 'shop', '_KEY', '--previous');
    assert.equal((await served())['_KEY'], 'quince-jam-3');
  });

  await t.test(
    'the daemon undoes the change of a command that has left, but no change that was only saved',
    async () => {
      await idunn(0, 'env', 'set', 'shop', 'LATER=1', '--no-restart');
      const before = await readFile(binding, 'utf8');
      await idunn(4, 'env', 'set', 'shop', 'BREAK=yes', '--detach');
      await until(
        () => readFile(binding, 'utf8'),
        (text) => text === before,
      );
      await idunn(0, 'env', 'unset', 'shop', 'LATER', '--no-restart');
    },
  );

  await t.test('a service that is down keeps its settings too', async () => {
    const before = await readFile(binding, 'utf8');
    await idunn(0, 'down', 'shop');
    const opened = await fleet.client.openCheckpoint('shop', {});
    const checkpoint = (opened.ok && opened.value.checkpoint) || assert.fail();
    await fleet.client.under(checkpoint).changeVariables('shop', { variables: [{ name: 'BREAK', value: 'yes' }] });
    await fleet.client.command({ kind: 'up', operationId: 'while-down', target: 'shop', ref: null, checkpoint });
    await until(
      () => readFile(binding, 'utf8'),
      (text) => text === before,
    );
    await idunn(0, 'up', 'shop');
  });

  await t.test(
    'only a command’s own changes are undone, and a failed undo is an incident until it is done',
    async () => {
      const opened = await fleet.client.openCheckpoint('shop', {});
      const checkpoint = (opened.ok && opened.value.checkpoint) || assert.fail();
      const own = fleet.client.under(checkpoint);
      await own.changeVariables('shop', { variables: [{ name: 'OWN', value: '1' }] });
      await idunn(0, 'env', 'set', 'shop', 'OTHER=1', 'OTHER_TOKEN=abcdefgh', '--no-restart');
      await own.changeVariables('shop', { variables: [{ name: 'OWN_TOKEN', value: 'abcdefgh' }] });

      const saved = await readFile(binding, 'utf8');
      await writeFile(binding, `${saved}[half of an edit`);
      const closed = await fleet.client.closeCheckpoint('shop', { checkpoint, hasFailed: true });
      assert.equal(closed.ok && closed.value.isUndone, false);
      const hasIncident = async () => JSON.stringify(await fleet.client.status()).includes('settings-not-undone');
      await until(hasIncident, Boolean);
      await writeFile(binding, saved);
      await until(hasIncident, (has) => !has, { limitMs: 30_000 });

      const listed = (await idunn(0, 'env', 'list', 'shop')) + (await idunn(0, 'secret', 'list', 'shop'));
      assert.match(listed, /OTHER +1[^]*OTHER_TOKEN[^]*OTHER_TOKEN/);
      assert.doesNotMatch(listed, /OWN/);
      await idunn(0, 'env', 'unset', 'shop', 'OTHER', 'OTHER_TOKEN', '--no-restart');
    },
  );

  await t.test('a rollback undoes a change for later deployments too, and a second one undoes the first', async () => {
    const seen = () => served().then((now) => [now['EMPTY'], now['ADDED'], now['ADDED_TOKEN']]);
    await idunn(0, 'env', 'set', 'shop', 'EMPTY=full', 'ADDED=1', 'ADDED_TOKEN=abcdefgh');
    assert.match(await idunn(0, 'rollback', 'shop'), /undoes the change of ADDED, ADDED_TOKEN, EMPTY/);
    await idunn(0, 'rollback', 'shop');
    await idunn(0, 'restart', 'shop');
    assert.deepEqual(await seen(), ['full', '1', 'abcdefgh']);

    await idunn(0, 'env', 'set', 'shop', 'SAVED=1', '--no-restart');
    await idunn(0, 'rollback', 'shop');
    await idunn(0, 'restart', 'shop');
    assert.deepEqual([...(await seen()), (await served())['SAVED']], ['', undefined, undefined, '1']);
  });

  await t.test('a value that is saved again after its rollback stays', async () => {
    await idunn(0, 'env', 'set', 'shop', 'EMPTY=again');
    await idunn(0, 'rollback', 'shop');
    await idunn(0, 'env', 'set', 'shop', 'EMPTY=again');
    assert.equal((await served())['EMPTY'], 'again');
  });

  await t.test('the deployment of a change cannot undo a newer commit that came in between', async () => {
    const saved = await fleet.client.changeVariables('shop', { variables: [{ name: 'B', value: '1' }], deploys: true });
    assert.ok(saved.ok && saved.value.expect !== undefined);
    await idunn(0, 'up', 'shop');
    const { ref, expect } = saved.value;
    const late = await fleet.client.command({ kind: 'up', operationId: 'late', target: 'shop', ref, expect });
    assert.deepEqual([late.ok || late.refusal.code, (await served())['version']], ['state-changed', 'two']);
  });

  await t.test('a slot, a wrong word and a deployment under way change nothing', async () => {
    const before = await readFile(binding, 'utf8');
    assert.match(await idunn(3, 'env', 'set', 'shop', 'A=1', 'PORT=5000'), /variable-has-slot/);
    assert.match(await idunn(3, 'env', 'unset', 'shop', 'MODE', '--no-restart'), /variable-required/);
    assert.doesNotMatch(await idunn(2, 'env', 'set', 'shop', 'A=two', 'words'), /words/);
    await fleet.commit({ 'shop/server.mjs': server('three') });
    await idunn(0, 'freeze', 'engage', 'shop', '--reason', 'a test');
    await idunn(4, 'up', 'shop', '--detach');
    assert.match(await idunn(3, 'env', 'set', 'shop', 'A=1'), /deployment-under-way/);
    assert.equal(await readFile(binding, 'utf8'), before);
  });
});
