// Whoever restores with restic alone takes its newest snapshot. So a backup that breaks off must leave none.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { mkdir, readFile, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { ok } from '@idunn/kernel';
import { newRepository, skip } from '../../../testing/restic.ts';
import { ResticRepository } from './repository.ts';

const BACKUP = { subject: 'notes', takenAt: '2026-01-01T00:00:00.000Z' };

test('a backup that cannot read every file fails, and leaves no snapshot', { skip }, async (t) => {
  const settings = await newRepository(t);
  const [repository, directory] = [new ResticRepository(settings), settings.home];
  // Even root cannot open so long a path.
  execFileSync('mkdir', ['-p', `data${`/${'x'.repeat(250)}`.repeat(17)}`], { cwd: directory });
  const stored = await repository.backUp(BACKUP, { directory, paths: ['data'] }, t.signal);
  assert.match(stored.ok ? '' : stored.refusal.reason, /could not be read/);
  assert.deepEqual(await repository.snapshots(t.signal), ok([]));
});

test('files are not read again when they gain links, or lie in another directory', { skip }, async (t) => {
  const settings = await newRepository(t);
  const [repository, at] = [new ResticRepository(settings), (path: string) => join(settings.home, path)];
  const backUp = (directory: string) =>
    repository.backUp(BACKUP, { directory: at(directory), paths: ['data'], isLinked: true }, t.signal);
  async function write(name: string, text: string, mtimeSeconds: number): Promise<void> {
    await writeFile(at(`snapshot/data/${name}`), text);
    await utimes(at(`snapshot/data/${name}`), 0, mtimeSeconds);
  }
  await mkdir(at('snapshot/data'), { recursive: true });
  for (const name of ['quiet', 'changed']) await write(name, 'old', 1);
  assert.ok((await backUp('snapshot')).ok);

  // Only a restic that reads `quiet` again can find its new content.
  await write('quiet', 'new', 1);
  await write('changed', 'new', 1.000_002);
  execFileSync('cp', ['-al', at('snapshot'), at('held')]);
  const second = await backUp('held');
  assert.ok(second.ok);
  assert.ok((await repository.restore(second.value.id, { directory: at('back'), subject: 'notes' })).ok);
  const read = (name: string) => readFile(at(`back/data/${name}`), 'utf8');
  assert.deepEqual([await read('quiet'), await read('changed')], ['old', 'new']);
});

test('a backup goes on while a file grows and shrinks, and the next one has its last content', { skip }, async (t) => {
  const settings = await newRepository(t);
  const [repository, directory] = [new ResticRepository(settings), join(settings.home, 'snapshot')];
  const backUp = () => repository.backUp(BACKUP, { directory, paths: ['log'], isLinked: true }, t.signal);
  await mkdir(directory);
  await writeFile(join(directory, 'log'), '');
  const running = { isOver: false };
  const first = backUp().finally(() => (running.isOver = true));
  for (let round = 0; !running.isOver; round++)
    await writeFile(join(directory, 'log'), Buffer.alloc((1 + (round % 8)) * 2 ** 20, round));
  assert.partialDeepStrictEqual(await first, { ok: true });

  await writeFile(join(directory, 'log'), 'last');
  const second = await backUp();
  assert.ok(second.ok);
  await repository.restore(second.value.id, { directory: join(settings.home, 'back'), subject: 'notes' });
  assert.equal(await readFile(join(settings.home, 'back/log'), 'utf8'), 'last');
});

/** Prints a line once restic has read more than its pipe can hold, and then never ends the input. */
const STALLED_DAEMON = `
  import { ResticRepository } from '${import.meta.resolve('./repository.ts')}';
  const [settings, backup] = JSON.parse(process.argv[1]);
  async function* read() {
    for (let count = 0; count < 64; count++) yield Buffer.alloc(65_536);
    console.log('read');
    await new Promise(() => {});
  }
  new ResticRepository(settings).backUp(backup, { name: 'backup.tar', read }, new AbortController().signal);`;

test('restic ends with a killed daemon, and does not store the part that it has got', { skip }, async (t) => {
  const settings = await newRepository(t);
  const args = ['--conditions=source', '--input-type=module', '-e', STALLED_DAEMON, JSON.stringify([settings, BACKUP])];
  const daemon = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => daemon.kill('SIGKILL'));
  await once(daemon.stdout, 'data');
  const statOf = (file: string): Promise<string> => readFile(file, 'utf8').catch(() => '');
  const all = await Promise.all(globSync('/proc/[0-9]*/stat').map(statOf));
  const restic =
    all.find((stat) => new RegExp(`\\(restic\\) [^Z] ${daemon.pid} `).test(stat)) ?? assert.fail('no restic');
  const isRunning = async () => /\(restic\) [^Z]/.test(await statOf(`/proc/${Number.parseInt(restic, 10)}/stat`));
  daemon.kill('SIGKILL');
  // No event tells of the end of another process's child.
  while (await isRunning()) await pause(25, null, { signal: t.signal });
  assert.deepEqual(await new ResticRepository(settings).snapshots(t.signal), ok([]));
});

test('a backup that hangs is ended, and one that only goes slowly is not', { skip }, async (t) => {
  const settings = await newRepository(t);
  async function backUp(name: string, bytesAfterAnHour: number, end: string) {
    const status = (seconds: number, bytes: number): string =>
      `echo '{"message_type":"status","seconds_elapsed":${seconds},"bytes_done":${bytes}}'`;
    const stub = join(settings.home, name);
    // More than a pipe holds lies between the lines, so that they arrive apart.
    const first = `${status(1, 5)}; head -c 100000 /dev/zero; echo`;
    await writeFile(stub, `#!/bin/sh\n${first}; ${status(3_600, bytesAfterAnHour)}; ${end}\n`, { mode: 0o700 });
    const repository = new ResticRepository({ ...settings, program: stub });
    const stored = await repository.backUp(BACKUP, { directory: settings.home, paths: ['.'] }, t.signal);
    return stored.ok ? '' : stored.refusal.reason;
  }
  assert.match(await backUp('hanging', 5, 'exec sleep 1d'), /no further for 20 minutes/);
  assert.match(await backUp('slow', 6, 'exit 0'), /named no snapshot/);
});

test('pruning goes on if restic could forget only some snapshots, and then fails', { skip }, async (t) => {
  const settings = await newRepository(t);
  const stub = join(settings.home, 'stub');
  const script = '[ "$1" = prune ] && exec touch pruned; echo failed to remove one or more snapshots >&2; exit 3';
  await writeFile(stub, `#!/bin/sh\nPATH=/usr/bin:/bin\n${script}\n`, { mode: 0o700 });
  const pruned = await new ResticRepository({ ...settings, program: stub }).forget(['a', 'b'], false, t.signal);
  assert.match(pruned.ok ? '' : pruned.refusal.reason, /failed to remove/);
  assert.equal(await readFile(join(settings.home, 'pruned'), 'utf8'), '');
});
