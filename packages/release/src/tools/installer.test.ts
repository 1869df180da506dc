import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { systemClock } from '@idunn/kernel';
import { removeTree } from '../adapters/files.ts';
import { programsOfTool } from './grants.ts';
import { openInstaller } from './installer.ts';
import { createToolStore } from './store.ts';

const EXTENSION = `#include <Python.h>
static struct PyModuleDef module = {PyModuleDef_HEAD_INIT, "probe"};
PyMODINIT_FUNC PyInit_probe(void) { return PyModule_Create(&module); }`;
const COMPILE = `import shlex, subprocess, sysconfig
subprocess.check_call([*shlex.split(sysconfig.get_config_var('LDSHARED')), '-fPIC',
  '-I' + sysconfig.get_path('include'), 'probe.c', '-o', 'probe.so'])
import probe, ssl, sys
print(sys.version_info[:2], ssl.create_default_context().cert_store_stats()['x509_ca'] > 0)`;

test('Python from conda-forge compiles an extension and has root certificates; Yarn comes from npm', async (t) => {
  const releases = await mkdtemp(join(tmpdir(), 'idunn-tools-'));
  t.after(() => removeTree(releases));
  const store = createToolStore({
    releases,
    clock: systemClock(),
    openInstaller: (work, _order, signal) => openInstaller(work, process.env, signal),
  });
  const notes: string[] = [];
  const progress = ({ text }: { text: string }) => void notes.push(text);
  const order = { target: 'app', known: [], pins: 'kept', network: {}, progress } as const;
  const asked = [
    ['python', '3.12'],
    ['yarn', '4.5.1'],
  ] as const;
  const tools = await store.provide({ ...order, asked }, t.signal);
  assert.ok(tools.ok, JSON.stringify(tools));
  assert.match(notes.join('\n'), /, [1-9]\d* of \d+ packages downloaded/);
  const PATH = [
    ...tools.value.map(({ directory }) => programsOfTool(directory)),
    join(process.execPath, '..'),
    '/usr/bin',
  ].join(':');
  const run = (name: string, ...words: string[]) => String(execFileSync(name, words, { cwd: releases, env: { PATH } }));
  await writeFile(join(releases, 'probe.c'), EXTENSION);
  assert.equal(run('python3', '-B', '-c', COMPILE), '(3, 12) True\n');
  assert.equal(run('yarn', '--version'), '4.5.1\n');

  // Another machine gets the pinned bytes, or nothing.
  const [, yarn] = tools.value;
  assert.ok(yarn);
  const known = [{ ...yarn, packages: yarn.packages.map(({ file }) => ({ file, hash: 'sha512-AAAA' })) }];
  const altered = await store.provide({ ...order, asked: [asked[1]], known, pins: 'exact' }, t.signal);
  assert.match(altered.ok ? '' : altered.refusal.reason, /does not have the pinned digest/);
});

test('each Bun for x64 is a build that needs no AVX2', { skip: process.arch !== 'x64' && 'needs x64' }, async (t) => {
  const installer = await openInstaller(tmpdir(), process.env, t.signal);
  const files = ['1.3.14', '1.4.0'].map(async (version) => {
    const found = await installer.resolve('bun', version);
    return found.ok ? found.value.packages.map(({ file }) => basename(file)).join() : found.refusal.reason;
  });
  assert.deepEqual(await Promise.all(files), ['bun-linux-x64-baseline-1.3.14.tgz', 'bun-linux-x64-1.4.0.tgz']);
});
