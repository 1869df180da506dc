import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { digestBytes, randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { createContractChecker, createWorkbench, releaseDirectory } from '@idunn/release';
import { findBubblewrap } from '@idunn/system';
import { createBubblewrapRunner } from './runner.ts';

const top = await mkdtemp(join(tmpdir(), 'checker ä-'));
after(() => rm(top, { recursive: true }));
const stages = join(top, 'tools');
const machine = { clock: systemClock(), timers: systemTimers, uid: process.getuid?.() ?? 0 };
const runner = createBubblewrapRunner({
  ...machine,
  fleet: 'checker',
  stages,
  bubblewrap: findBubblewrap(),
  hidden: () => [top],
});
const workbench = createWorkbench({ stages, releases: top, runner, ids: randomIds });

async function document(sealed: string, onDisk = sealed) {
  const release = digestBytes(`${sealed} ${onDisk}`);
  const file = { path: 'api ä.txt', digest: digestBytes(sealed), bytes: sealed.length, executable: false };
  await mkdir(join(releaseDirectory(top, release), 'app'), { recursive: true });
  await writeFile(join(releaseDirectory(top, release), 'app', file.path), onDisk);
  const contract = { id: 'api', kind: 'text', artifact: 'app', path: file.path };
  return { ...contract, release, digest: file.digest, name: file.path, files: [[file.path, file] as const] };
}

const diskFull = () => Promise.reject(Object.assign(new Error('no space left'), { code: 'ENOSPC', syscall: 'mkdir' }));

async function check(argv: string[] | null, { timeout_ms = 30_000, onDisk = 'one\n', bench = workbench } = {}) {
  const checkers = argv === null ? {} : { text: { argv, breaking: 1, timeout_ms, mounts: [] } };
  const pair = { target: 'app', old: await document('one\n', onDisk), next: await document('two\n') };
  const judged = await createContractChecker(() => checkers, bench).check(pair, new AbortController().signal);
  assert.ok(judged.ok);
  assert.deepEqual(await readdir(stages).catch(() => []), []);
  return judged.value;
}

const shell = (script: string): string[] => ['/bin/sh', '-c', script, 'checker', '{both}'];

test('a checker gets both documents in a sandbox without network, and its exit code is the verdict', async () => {
  const differing = await check(['/usr/bin/diff', '{old}', '{new}']);
  assert.deepEqual([differing.verdict, differing.words], ['breaking', ['1c1', '< one', '---', '> two']]);
  const looking = await check(
    shell('cat "$1"/*/*; sed -n "s/^ *\\([a-z0-9]*\\):.*/\\1/p" /proc/net/dev | grep -Ex "lo|e.*0"'),
  );
  assert.deepEqual([looking.verdict, looking.words], ['compatible', ['two', 'one', 'lo']]);
});

test('I10: every other end is unknown, and says why', async () => {
  const ends = [
    [await check(shell('exit 3')), /^checker.text ended with exit status 3$/],
    [await check(shell('sleep 600'), { timeout_ms: 200 }), /did not end within 200 ms/],
    [await check([join(top, 'missing'), '{both}']), /no such file/],
    [await check(shell('exit 0'), { onDisk: 'altered' }), /old release is missing, or is not what was sealed/],
    [await check(shell('exit 0'), { bench: diskFull }), /no space left$/],
    [await check(null), /no \[checker.text\]/],
  ] as const;
  for (const [{ verdict, because }, why] of ends) {
    assert.equal(verdict, 'unknown');
    assert.match(because, why);
  }
});
