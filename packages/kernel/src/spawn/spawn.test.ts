import assert from 'node:assert/strict';
import { ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { spawnCalls } from './calls.ts';
import { spawnWithoutFork } from './index.ts';

const PLAIN = { cwd: '/usr', env: { WORD: 'grüße' }, stdio: ['pipe', 'pipe', 'pipe'] } satisfies SpawnOptions;
const HAS_CALLS = spawnCalls() !== null;

/** Runs a script both ways, and returns what it did, which must be the same. */
async function both(script: string, options: SpawnOptions = {}) {
  const [ours, nodes] = await Promise.all(
    [spawnWithoutFork, spawn].map(async (start) => {
      const child = start('/bin/sh', ['-c', script, '', 'a b', ''], { ...PLAIN, ...options } as SpawnOptions);
      assert.equal(child instanceof ChildProcess, start === spawn || !HAS_CALLS);
      child.stdin?.on('error', () => undefined).end('input');
      const outputs = [child.stdout, child.stderr].map(async (one) => (one === null ? '' : text(one)));
      const [ending, out, err] = await Promise.all([once(child, 'close'), ...outputs]);
      return { ending, out, err };
    }),
  );
  assert.deepEqual(ours, nodes);
  return ours;
}

test('a child gets its arguments, variables, directory and streams, and reports its exit', async () => {
  const ran = await both('echo "$#:$1:$WORD:$PWD"; cat >&2; exit 7');
  assert.deepEqual(ran, { ending: [7, null], out: '2:a b:grüße:/usr\n', err: 'input' });
  assert.deepEqual((await both('kill -ABRT $$'))?.ending, [null, 'SIGABRT']);
});

test('a child inherits no ignored or blocked signal, and the descriptors that Node would give it', async () => {
  assert.match((await both('exec grep "^Sig[IB]" /proc/self/status'))?.out ?? '', /^SigBlk:\t0+\nSigIgn:\t0+\n$/);
  const file = openSync('/dev/zero', constants.O_RDONLY | constants.O_NONBLOCK);
  const script = 'ls /proc/$$/fd; grep flags /proc/$$/fdinfo/0; readlink /proc/$$/fd/2 /proc/$$/fd/4';
  const ran = await both(script, { stdio: [file, 'pipe', 'ignore', 'ignore', file] });
  closeSync(file);
  assert.match(ran?.out ?? '', /^0\n1\n2\n(\d\d+\n)*4\n(\d\d+\n)*flags:\t0\d+0000\n\/dev\/null\n\/dev\/zero\n$/);
});

test('a detached child leads a session, and root can start one as another user', async () => {
  const leads = '[ "$(cut -d" " -f6 /proc/$$/stat)" = $$ ]';
  assert.deepEqual((await both(leads, { detached: true }))?.ending, [0, null]);
  assert.deepEqual((await both(leads))?.ending, [1, null]);
  if (process.geteuid?.() !== 0) return;
  const ran = await both('grep -E "^(Uid|Gid|Groups|CapEff|CapPrm)" /proc/self/status', { uid: 65_534, gid: 65_533 });
  assert.match(ran?.out ?? '', /^Uid:(\t65534){4}\nGid:(\t65533){4}\nGroups:\s+CapPrm:\t0+\n/);
});

test('a program that cannot be started is reported as Node reports it', async () => {
  for (const [program, cwd] of [
    ['/no/such', '/'],
    ['/bin/sh', '/no/such'],
  ] as const) {
    const [error] = await once(spawnWithoutFork(program, [], { ...PLAIN, cwd }), 'error');
    assert.equal((error as NodeJS.ErrnoException).code, 'ENOENT');
  }
  assert.throws(() => spawnWithoutFork('/bin/sh', ['a\0b'], PLAIN), { code: 'ERR_INVALID_ARG_VALUE' });
});

test('every exit is reported once, also among the children of Node, and an ended child gets no signal', async () => {
  const quiet: SpawnOptions = { ...PLAIN, stdio: ['ignore', 'ignore', 'ignore'] };
  const codes = Array.from({ length: 40 }, (_, code) => code);
  const children = codes.map((code) => (code % 3 ? spawnWithoutFork : spawn)('/bin/sh', ['-c', `exit ${code}`], quiet));
  assert.deepEqual(await Promise.all(children.map(async (child) => (await once(child, 'exit'))[0])), codes);
  assert.equal(children[1]?.kill(), false);
  const sleeper = spawnWithoutFork('/bin/sleep', ['1000'], quiet);
  assert.equal(sleeper.kill('SIGKILL'), true);
  assert.deepEqual(await once(sleeper, 'exit'), [null, 'SIGKILL']);
});
