import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { IDUNN } from './lib/fleet.ts';
import { fleetWithAgent, NODE } from './lib/granting-agent.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const canConfine =
  spawnSync('bwrap', ['--unshare-pid', '--dev-bind', '/', '/', '--proc', '/proc', 'true']).status === 0;

function begin(program: string, words: readonly string[]) {
  const child = spawn(program, words);
  const [out, err]: [Buffer[], Buffer[]] = [[], []];
  child.stdout.on('data', (bytes: Buffer) => out.push(bytes));
  child.stderr.on('data', (bytes: Buffer) => err.push(bytes));
  const text = (): string => String(Buffer.concat([...out, ...err]));
  const ended = once(child, 'close').then(([code]) => ({
    code: code as number | null,
    out: Buffer.concat(out),
    err: String(Buffer.concat(err)),
  }));
  return { child, ended, text, says: (what: RegExp) => until(text, (all) => what.test(all)) };
}

/** The processes whose environment names this run. */
const leftOf = (run: string): readonly string[] =>
  readdirSync('/proc').filter((pid) => {
    try {
      return /^\d+$/.test(pid) && readFileSync(`/proc/${pid}/environ`, 'latin1').includes(run);
    } catch {
      return false;
    }
  });

test('commands run on an agent’s machine', { skip: !IS_ROOT || !canConfine }, async (t) => {
  const { fleet, daemon, agent, home, said, grant } = await fleetWithAgent(t);
  await said(0, 'up', 'echo');
  const words = [IDUNN, '--fleet', fleet.directory, 'exec', 'echo'];
  const shell = (line: string, ...flags: string[]) => begin(NODE, [...words, ...flags, '--', 'sh', '-c', line]);
  async function lasting(...flags: string[]) {
    const started = shell('echo "$IDUNN_ACTIVATION runs"; exec sleep 1000', ...flags);
    await started.says(/ runs\n/);
    const [run = ''] = started.text().split(' ');
    assert.notDeepEqual(leftOf(run), []);
    const gone = () =>
      until(
        () => leftOf(run),
        (pids) => pids.length === 0,
      );
    return { ...started, gone };
  }

  await t.test('nothing runs until agent.toml grants it', async () => {
    assert.match(await said(3, 'exec', 'echo', '--', 'true'), /agent-not-granted[^]*powers = \["exec"\]/);
    await grant('exec');
  });

  for (const flags of [[], ['--with-lease']]) {
    await t.test(`input, both outputs and the exit code pass unchanged ${flags.join(' ')}`, async () => {
      const bytes = randomBytes(3_000_000);
      const { child, ended } = shell('cat; pwd >&2; exit 7', ...flags);
      child.stdin.end(bytes);
      const { code, out, err } = await ended;
      assert.deepEqual([code, out.equals(bytes), err.startsWith(home)], [7, true, true], err);
    });
  }

  await t.test('a signal passes input that nobody reads', async () => {
    const { child, ended } = await lasting();
    child.stdin.on('error', () => {}).write(Buffer.alloc(3_000_000));
    child.kill('SIGTERM');
    assert.equal((await ended).code, 143);
  });

  await t.test('a shell has a terminal', async () => {
    const line = `stty rows 31 cols 97; ${[NODE, ...words].map((word) => `'${word}'`).join(' ')}`;
    const { child, says, ended } = begin('script', ['-qefc', line, '/dev/null']);
    await says(/[$#] $/);
    child.stdin.write('stty size\r');
    await says(/31 97/);
    child.stdin.write('exit 9\r');
    assert.equal((await ended).code, 9);
  });

  await t.test('a command ends with its caller, and with its program', async () => {
    const [left, joined] = await Promise.all([lasting(), lasting('--with-lease')]);
    left.child.kill('SIGKILL');
    await left.gone();
    await said(0, 'restart', 'echo');
    const { code, err } = await joined.ended;
    assert.deepEqual([code, /exec-ended/.test(err)], [5, true], err);
  });

  await t.test('a command ends with the daemon', async () => {
    const { gone } = await lasting();
    process.kill(daemon, 'SIGKILL');
    await gone();
    await fleet.daemon();
    await until(
      () => fleet.idunn('exec', 'echo', '--', 'true'),
      ({ code }) => code === 0,
    );
  });

  await t.test('a command ends with the agent, and the caller is told', async () => {
    const { gone, ended } = await lasting();
    agent.kill('SIGKILL');
    await gone();
    const { code, err } = await ended;
    assert.deepEqual([code, /connection to the machine/.test(err)], [5, true], err);
    assert.match(await said(0, 'history', '--json'), /daemon-died[^]*connection-lost|connection-lost[^]*daemon-died/);
    assert.match((await fleet.idunn('exec', 'echo', '--', 'true')).err, /agent-silent/);
  });
});
