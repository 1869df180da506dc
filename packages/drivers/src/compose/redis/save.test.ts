import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemTimers } from '@idunn/kernel';
import { freePort } from '@idunn/system';
import type { RunInContainer } from '../postgres/containers.ts';
import { runLocally } from '../testing/local.ts';
import { addressIn, directoryOfServer, type RedisDirectory, redisProcesses } from './processes.ts';
import { SAVE_LIMITS, saveServer } from './save.ts';

/** `IDUNN_TEST_REDIS` may name another server's program, such as Valkey's. */
const PROGRAM = process.env['IDUNN_TEST_REDIS'] ?? '/usr/bin/redis-server';
const PATH = `${join(PROGRAM, '..')}:/usr/bin:/bin`;
const skip = !existsSync(PROGRAM) && 'Redis is not installed';

interface Setup {
  /** A shell line, in which `SERVER` stands for the program and `DIR` for its directory. */
  readonly line?: string;
  readonly variables?: Readonly<Record<string, string>>;
  readonly files?: Readonly<Record<string, string>>;
  readonly password?: string;
}

/** Starts a server on loopback, and gives it one key. */
async function startRedis(t: TestContext, { line = 'SERVER', variables = {}, files = {}, password }: Setup = {}) {
  const cwd = mkdtempSync(join(tmpdir(), 'idunn-redis-'));
  const filled = (text: string): string => text.replaceAll('DIR', cwd).replace('SERVER', `exec ${PROGRAM}`);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), filled(text));
  const Cmd = ['sh', '-c', `${filled(line)} --bind 127.0.0.1 --port ${await freePort()}`];
  const env = Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, filled(value)]));
  const child = spawn('/bin/sh', Cmd.slice(1), { cwd, env: { ...env, PATH }, stdio: ['ignore', 'pipe', 'inherit'] });
  const [closed, ended, ready] = [once(child, 'close'), new AbortController(), Promise.withResolvers()];
  t.after(async () => {
    ended.abort();
    child.kill('SIGKILL');
    await closed;
    rmSync(cwd, { recursive: true });
  });
  child.stdout.on('data', (text) => /ready to accept/i.test(text) && ready.resolve(null));
  await Promise.race([ready.promise, closed.then(() => assert.fail('the server has ended'))]);

  const [{ pid, client } = assert.fail('no server was found')] = redisProcesses([process.pid, child.pid ?? 0]);
  const [inside, lines] = [runLocally({ PATH }, { signal: ended.signal }), [] as string[]];
  const run: RunInContainer = (argv, options) => {
    lines.push(argv.join(' '));
    return inside(argv, options);
  };
  const ask = (...command: readonly string[]) =>
    inside([...client, ...command], { variables: password === undefined ? {} : { REDISCLI_AUTH: password } });
  assert.equal(await ask('SET', 'note', 'apples'), 'OK');
  const settings = { Cmd, Env: Object.entries(env).map((pair) => pair.join('=')) };
  const save = async (directory: Partial<RedisDirectory> = {}, limits = SAVE_LIMITS) => {
    const found = await directoryOfServer(pid, cwd);
    return saveServer({ run, client, settings, directory: { ...found, ...directory } }, systemTimers, limits);
  };
  const dump = join(cwd, 'dump.rdb');
  return { child, ask, save, lines, dump, saved: () => (existsSync(dump) ? readFileSync(dump, 'latin1') : null) };
}

const LOGINS: Readonly<Record<string, Setup>> = {
  'no password': {},
  'a password in the command': { line: "SERVER --requirepass 'a $b'", password: 'a $b' },
  'a variable in the command': { line: 'SERVER --requirepass "$KEY"', variables: { KEY: 'a=b' }, password: 'a=b' },
  'options in a variable': { line: 'SERVER $MORE', variables: { MORE: '--requirepass s3' }, password: 's3' },
  'a secret’s file': { line: 'SERVER --requirepass "$(cat DIR/key)"', files: { key: 's3\n' }, password: 's3' },
  'a _FILE variable, and a wrong password beside it': {
    line: 'read -r key < "$REDIS_PASSWORD_FILE"; SERVER --requirepass $key',
    variables: { REDIS_PASSWORD_FILE: 'DIR/key', REDIS_MASTER_PASSWORD: 'other' },
    files: { key: 's3\n' },
    password: 's3',
  },
  'an included file': {
    line: 'SERVER DIR/main.conf',
    files: { 'main.conf': '# requirepass foobared\ninclude DIR/more.conf\n', 'more.conf': 'requirepass "a \\"b"\n' },
    password: 'a "b',
  },
  'an access control list': {
    line: 'SERVER --aclfile DIR/users.acl',
    files: { 'users.acl': 'user default on >s3 ~* &* +@all\n' },
    password: 's3',
  },
  'no process title': { line: 'SERVER --set-proc-title no' },
};

for (const [name, setup] of Object.entries(LOGINS)) {
  test(`a server with ${name} saves`, { skip }, async (t) => {
    const { save, saved, lines } = await startRedis(t, setup);
    assert.equal(await save(), null);
    assert.match(saved() ?? '', /apples/);
    const shown = lines.filter((line) => line.split(' ').includes(setup.password ?? ''));
    assert.deepEqual(shown, []);
  });
}

for (const line of ['SERVER --save ""', 'SERVER --appendonly yes']) {
  test(`${line} is left alone`, { skip }, async (t) => {
    const { save, saved } = await startRedis(t, { line });
    assert.equal(await save(), null);
    assert.equal(saved(), null);
  });
}

test('a server without new writes costs one command', { skip }, async (t) => {
  const { ask, save, lines } = await startRedis(t);
  await ask('SAVE');
  assert.equal(await save(), null);
  assert.equal(lines.length, 1);
});

test('a save that is already running does not count', { skip }, async (t) => {
  const { ask, save, saved } = await startRedis(t, { line: 'SERVER --rdb-key-save-delay 400000' });
  await ask('BGSAVE');
  await ask('SET', 'note', 'pears');
  assert.equal(await save(), null);
  assert.match(saved() ?? '', /pears/);
});

test('a server that cannot save gives the reason', { skip }, async (t) => {
  const { child, ask, save, dump } = await startRedis(t);
  assert.match(String(await save({ freeBytes: 1_024 ** 2 })), /disk is too full/);
  assert.match(String(await save({ isClosed: true })), /may not write/);
  assert.match(String(await save({ kind: 'layer' })), /outside its volumes/);
  assert.equal(existsSync(dump), false);

  child.kill('SIGSTOP');
  assert.match(String(await save({}, { ...SAVE_LIMITS, answerMs: 100 })), /got no answer/);
  child.kill('SIGCONT');

  await ask('CONFIG', 'SET', 'rdb-key-save-delay', '600000');
  mkdirSync(dump);
  assert.match(String(await save({}, { ...SAVE_LIMITS, totalMs: 300 })), /took more than 0.3 s/);
  assert.match(String(await save()), /its save failed/);
});

test('a server whose saving process is killed, as for lack of memory, takes writes again', { skip }, async (t) => {
  const { child, ask, save, saved } = await startRedis(t, { line: 'SERVER --rdb-key-save-delay 1500000' });
  const begun = Promise.withResolvers<number>();
  child.stdout.on('data', (text) => {
    const pid = /saving started by pid (\d+)/.exec(text)?.[1];
    if (pid !== undefined) begun.resolve(Number(pid));
  });
  const saving = save();
  process.kill(await begun.promise, 'SIGKILL');
  assert.equal(await saving, null);
  assert.match(saved() ?? '', /apples/);
  assert.equal(await ask('SET', 'note', 'pears'), 'OK');
});

test('an unknown password and a disabled command give their reasons', { skip }, async (t) => {
  const locked = await startRedis(t, { line: 'SERVER --requirepass `echo s3`', password: 's3' });
  assert.match(String(await locked.save()), /does not find its password/);
  for (const command of ['CONFIG', 'BGSAVE']) {
    const { save } = await startRedis(t, { line: `SERVER --rename-command ${command} ""` });
    assert.match(String(await save()), new RegExp(`refuses the command ${command}`));
  }
});

test('a process title gives the address of a server, and of nothing else', () => {
  const TITLES = {
    'valkey-server *:6379': '-h 127.0.0.1 -p 6379',
    '/opt/redis-stack/bin/redis-server 0.0.0.0:7000 [cluster]': '-h 127.0.0.1 -p 7000',
    'redis-server ::1:6380': '-h ::1 -p 6380',
    'redis-server unixsocket:/run/redis.sock': '-s /run/redis.sock',
    'redis-server': '-h 127.0.0.1 -p 6379',
    'redis-server *:26379 [sentinel]': undefined,
    'redis-rdb-bgsave *:6379': undefined,
  };
  for (const [title, options] of Object.entries(TITLES)) assert.equal(addressIn(`${title}\0`)?.join(' '), options);
});
