import assert from 'node:assert/strict';
import { existsSync, realpathSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { git } from '../../scripts/lib/ghostlight-source.mjs';
import { addAttended, addPlain } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { lives } from './lib/lives.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const APP = `require('node:http').createServer((_, to) => to.end()).listen(process.argv[2], '127.0.0.1');`;
const LOGIN = 'required_environment = ["DATABASE_URL"]';
const STATE = '[state]\nschema = "shop/1"\naccepts = ["shop/1"]\nstore = [{ id = "db", kind = "mysql" }]\n';
const MEMBERS = ['shop', 'shop-mariadb', 'shop-redis'];
const skip =
  (!existsSync('/usr/sbin/mariadbd') && 'it needs MariaDB') || (!IS_ROOT && 'previews need root') || needsGroups;

test('a repeat finishes the deletion of an app with servers and a preview, after each crash', { skip }, async (t) => {
  const fleet = await makeFleet(t);
  const [bindings, port] = [join(fleet.directory, 'bindings'), Number(new URL(fleet.url).port)];
  async function succeeds(...words: readonly string[]): Promise<void> {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, out + err);
  }
  await addAttended(fleet, {
    target: 'shop',
    user: 'irc',
    files: { 'main.cjs': APP },
    service: 'path = "main.cjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port: port + 16,
    route: 'names = ["shop.example.org"]',
    binding: '[previews]\ndomain = "previews.localhost"\n',
  });
  let daemon = await fleet.daemon();
  await succeeds('add', 'redis', '--to', 'shop', '--port', `${port + 17}`);
  git(fleet.repository, 'branch', 'fix');
  await succeeds('preview', 'up', 'fix', '--service', 'shop');
  await succeeds('add', 'mariadb', '--to', 'shop', '--port', `${port + 18}`);
  await fleet.edit('deployment/shop.toml', (text) => text.replace('routed = true', `$&\n${LOGIN}`) + STATE);
  await succeeds('up', 'shop');
  const ownFiles = async (): Promise<string[]> => (await readdir(bindings)).filter((name) => name.startsWith('shop'));
  const texts = await Promise.all((await ownFiles()).map((name) => readFile(join(bindings, name), 'utf8')));
  const roots = texts.flatMap((text) => /^root = "(.*?)"/m.exec(text)?.[1] ?? []);
  assert.ok(roots.filter(existsSync).length >= 2);
  const deleteApp = () => fleet.client.deleteApp('shop', { deleteState: true });
  async function crash(): Promise<void> {
    process.kill(daemon, 'SIGKILL');
    await until(
      () => lives(daemon),
      (isAlive) => !isAlive,
    );
    daemon = await fleet.daemon();
  }

  await addPlain(fleet, 'report', 19, '[secret.database]\nserver = "shop-mariadb"\n');
  assert.match(JSON.stringify(await deleteApp()), /report needs shop-mariadb. Nothing was deleted/);
  await rm(join(bindings, 'report.toml'));

  // The last steps are too quick for a kill. A directory in the place of a binding's copy stops the daemon there.
  const copyOf = (target: string): string => join(bindings, `.${target}.deleted`);
  for (const target of MEMBERS) await mkdir(copyOf(target));
  const steps = [['shop', '"preview.removed"'] as const, ...MEMBERS.map((one) => [one, '"removing"'] as const)];
  for (const [subject, mark] of steps) {
    let answer: unknown;
    const deleting = deleteApp().then((ended) => (answer = ended));
    await until(
      async () => ({
        subject,
        answer,
        isReached: JSON.stringify(await fleet.client.history({ subject })).includes(mark),
      }),
      ({ isReached }) => isReached,
    );
    await crash();
    await deleting;
  }
  for (const target of MEMBERS.toReversed()) {
    const stopped = JSON.stringify(await deleteApp());
    assert.ok(stopped.includes(copyOf(target)), stopped);
    await rmdir(copyOf(target));
    await crash();
  }
  const deleted = await deleteApp();
  assert.ok(deleted.ok, JSON.stringify(deleted));
  await until(ownFiles, ({ length }) => length === 0);
  await until(
    () => roots.filter(existsSync),
    ({ length }) => length === 0,
  );
  await until(
    () => fleet.client.status(),
    (status) => status.ok && !status.value.targets.some(({ target }) => target.startsWith('shop')),
  );
});
