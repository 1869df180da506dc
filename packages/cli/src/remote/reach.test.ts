import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { test } from 'node:test';
import type { Command } from 'commander';
import { program } from '../program/program.ts';
import { run } from '../run.ts';
import { stage } from '../testing/stage.ts';
import { wordsOf } from './program.ts';
import { worksRemotely } from './reach.ts';

const HOST = 'ssh://ada@server.invalid:2222';
const withHost = (host: string): { variable: (name: string) => string | undefined } => ({
  variable: (name) => (name === 'IDUNN_HOST' ? host : undefined),
});

test('a command or an option that is not listed does not work remotely', () => {
  assert.ok(worksRemotely('backup', ['list']));
  assert.ok(!worksRemotely('backup', ['wholeFleet']));
  assert.ok(!worksRemotely('remove', ['confirm', 'backupTo']));
  assert.ok(!worksRemotely('added-later', []));
});

test('only options that name a file or a shell on the server keep a remote command from working', async (t) => {
  const { environment } = await stage(t, {});
  const withChildren = (parent: Command): Command[] => parent.commands.flatMap((one) => [one, ...withChildren(one)]);
  const refused = withChildren(program(environment([]), () => undefined)).flatMap((command) => {
    const name = wordsOf(command).join(' ');
    const options = worksRemotely(name, []) ? command.options : [];
    return options.filter((one) => !worksRemotely(name, [one.attributeName()])).map(({ long }) => `${name} ${long}`);
  });
  assert.deepEqual(refused.filter((form) => !form.endsWith(' --ladder')).toSorted(), [
    'backup --open',
    'backup --whole-fleet',
    'offsite init --ca-file',
    'region init --ca-file',
    'region init --credentials-file',
    'region join --ca-file',
    'region replace --ca-file',
    'remove --backup-to',
    'restore --whole-fleet',
  ]);
});

test('a command for the server’s files is refused with its ssh line, and touches none here', async (t) => {
  const { environment, err, asked, fleet } = await stage(t, {});
  const before = await readdir(fleet);
  const words = ['backup', '--reason', 'release day'];
  const there = `idunn backup --reason 'release day' --fleet ${fleet}`;
  const line = `ssh -t -p 2222 ada@server.invalid "${there}"`;
  for (const typed of [
    environment(['--host', HOST, ...words]),
    environment([...words, `--host=${HOST}`]),
    environment(words, withHost(HOST)),
  ]) {
    assert.equal(await run(typed), 3);
    assert.ok(err.splice(0).join('').endsWith(`${line}\n`));
  }
  assert.equal(await run(environment(['--host', HOST.replace('ssh', 'ssh+sudo'), ...words])), 3);
  assert.ok(err.join('').endsWith(`${line.replace('"idunn', '"sudo idunn')}\n`));
  assert.deepEqual([await readdir(fleet), asked], [before, []]);
});

test('a host that cannot be read is a usage error, never this machine', async (t) => {
  const { environment, asked } = await stage(t, {});
  assert.equal(await run(environment(['status'], withHost('server'))), 2);
  assert.equal(await run(environment(['--host', '', 'status'])), 2);
  assert.deepEqual(asked, []);
});

test('completion offers none of this machine’s targets for a server', async (t) => {
  const { environment, out } = await stage(t, {});
  assert.equal(await run(environment(['__targets'], withHost(HOST))), 0);
  assert.deepEqual(out, []);
});

test('on macOS a command without a server says how to reach one, and touches nothing', async (t) => {
  const { environment, out, err, asked, fleet } = await stage(t, {});
  const before = await readdir(fleet);
  for (const [words, remedy] of [
    [['status'], /Add --host ssh:\/\/USER@SERVER/],
    [['key', 'show', 'observer'], /Add --host/],
    [['setup', '--yes'], /idunn setup --host/],
    [['daemon'], /must be Linux[^]*ssh -t USER@SERVER "idunn daemon/],
  ] as const) {
    assert.equal(await run(environment(words, { isLinux: false })), 3);
    assert.match(err.splice(0).join(''), new RegExp(`linux-required[^]*${remedy.source}`));
  }
  assert.equal(await run(environment(['__targets'], { isLinux: false })), 0);
  assert.deepEqual([await readdir(fleet), asked, out], [before, [], []]);
  assert.equal(await run(environment(['completion', 'zsh'], { isLinux: false })), 0);
});

test('the ssh line does not expect the laptop’s key file on the server', async (t) => {
  const { environment, err, fleet } = await stage(t, {});
  const line = `ssh -p 2222 ada@server.invalid "idunn offsite fetch shop --key /dev/stdin --fleet ${fleet}"`;
  for (const key of [['--key', '/my keys/a'], ['--key=/my keys/a']]) {
    assert.equal(await run(environment(['offsite', 'fetch', 'shop', ...key], withHost(HOST))), 3);
    assert.ok(err.splice(0).join('').endsWith(`${line} < '/my keys/a'\n`));
  }
  await run(environment(['offsite', 'restore', 'https://s3.invalid/b', '--key', 'a'], withHost(HOST)));
  assert.match(err.join(''), /add --on USER@SERVER/);
});
