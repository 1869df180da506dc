import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pause, systemTimers } from '@idunn/kernel';
import {
  channelInGrants,
  createSandboxFinder,
  findBubblewrap,
  type Mount,
  machineFiles,
  NOBODY,
  ownFiles,
  sandboxCommand,
  separated,
} from '@idunn/system';
import { serverSandbox } from '@idunn/system/sandbox/server';
import { userWords } from '@idunn/system/user/setpriv';
import { launchServer } from './temporary.ts';

const FOUND = await createSandboxFinder(() => findBubblewrap())();
const skip = !FOUND.ok && FOUND.refusal.reason;
const IS_ROOT = process.getuid?.() === 0;

function run(mounts: readonly Mount[], ...argv: string[]): string {
  assert.ok(FOUND.ok);
  const [program, ...words] = sandboxCommand(FOUND.value, { ...separated(), mounts, cwd: '/' });
  return execFileSync(program, [...words, ...userWords(IS_ROOT ? NOBODY : null), ...argv], { encoding: 'utf8' });
}

for (const files of [ownFiles, machineFiles]) {
  test(`${files.name}: an installed program starts by its link, in a hidden directory`, { skip }, async () => {
    using fleet = mkdtempDisposableSync('/tmp/idunn-sandbox-');
    const tools = join(fleet.path, 'releases/tools');
    const program = join(tools, 'language/bin/ls');
    mkdirSync(join(program, '..'), { recursive: true });
    copyFileSync('/bin/ls', `${program}3.12`);
    symlinkSync('ls3.12', program);
    writeFileSync(join(fleet.path, 'secret'), '');
    const mounts = await files({ hidden: [fleet.path], programs: [program], read: [tools], write: {} });
    assert.equal(run(mounts, program, fleet.path), 'releases\n');
  });

  test(`${files.name}: every user can make shared memory, as PostgreSQL does`, { skip }, async () => {
    const mounts = await files({ hidden: [], programs: [], read: [], write: {} });
    assert.match(run(mounts, 'mktemp', '--tmpdir=/dev/shm'), /^\/dev\/shm\//);
  });
}

test('the probe blames the machine if a sandbox cannot change the user', {
  skip: skip || (!IS_ROOT && 'it needs root'),
}, async () => {
  using directory = mkdtempDisposableSync('/tmp/idunn-sandbox-');
  const wrapper = join(directory.path, 'bwrap');
  const wrap = (options: string) => writeFileSync(wrapper, `#!/bin/sh\nexec ${findBubblewrap()} ${options} "$@"\n`);
  wrap('');
  chmodSync(wrapper, 0o755);
  const find = createSandboxFinder(() => wrapper);
  assert.ok((await find()).ok);
  wrap('--cap-drop ALL');
  const probed = await find({ again: true });
  assert.match(probed.ok ? '' : probed.refusal.remedy, /The app is not at fault/);
  assert.ok((await find()).ok, 'no program may now run without a sandbox');
});

test('a named pipe deep in a mount of the binding is found', async () => {
  using source = mkdtempDisposableSync('/tmp/idunn-sandbox-');
  mkdirSync(join(source.path, 'spool/public'), { recursive: true });
  const launch = { manager: { mounts: [{ source: source.path }], devices: [] } } as never;
  assert.equal(await channelInGrants(launch), null);
  execFileSync('mkfifo', [join(source.path, 'spool/public/pickup')]);
  assert.equal(await channelInGrants(launch), `a named pipe in the mount ${source.path}`);
});

test('a server that is ended at any moment of its start leaves no process', { skip, timeout: 120_000 }, async (t) => {
  using home = mkdtempDisposableSync('/tmp/idunn-sandbox-');
  const sandbox = await serverSandbox('/bin/sleep', [home.path], false);
  for (let afterMs = 0; afterMs < 30; afterMs++) {
    const server = launchServer(['/bin/sleep', '130'], { readyAt: 'never', endedBy: 'KILL', sandbox }, t.signal);
    const ended = assert.rejects(server.ready, /did not start/);
    await pause(systemTimers, afterMs);
    // This waits until every process has closed the server's output.
    await server[Symbol.asyncDispose]();
    await ended;
  }
});
