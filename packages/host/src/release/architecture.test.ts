import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import type { AnyPlan, SealedRelease } from '@idunn/config';
import { digestBytes } from '@idunn/kernel';
import { architecturesOf } from './architecture.ts';

const elf = (machine: number): string => `${'\u007fELF'.padEnd(18, '\0')}${String.fromCodePoint(machine)}\0`;
const FILES = { x64: elf(62), 'lib.so.1': elf(183), 'script.node': '', 'data.bin': elf(183) };
const planWith = (program: object, path = '.'): AnyPlan =>
  ({ launch: { program }, artifacts: [{ id: 'app', path }] }) as unknown as AnyPlan;

test('the executable decides the architecture, and otherwise each program and library counts', async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'idunn-architecture-'));
  await mkdir(join(root.path, 'app'));
  for (const [name, text] of Object.entries(FILES)) await writeFile(join(root.path, 'app', name), text, 'latin1');
  const found = (plan: AnyPlan, executable: string, ...names: string[]): Promise<string[]> => {
    const files = names.map((path) => ({ path, digest: digestBytes(path), executable: path === 'x64' }));
    const release = { executableDigest: digestBytes(executable), artifacts: [{ id: 'app', files }] };
    return architecturesOf(plan, release as unknown as SealedRelease, root.path);
  };
  const service = planWith({ kind: 'artifact' });
  assert.deepEqual(await found(service, 'x64', 'lib.so.1', 'x64'), ['x64']);
  assert.deepEqual(await found(service, 'node', 'x64', 'lib.so.1'), ['arm64', 'x64']);
  assert.deepEqual(await found(service, 'node', 'script.node', 'data.bin'), []);
  assert.deepEqual(await found({} as AnyPlan, 'site', 'x64'), [], 'a static site runs none of its files');
});

test('in node_modules, only a built addon and the executable count', async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'idunn-architecture-'));
  const found = async (directory: string, path: string, executable = 'node'): Promise<string[]> => {
    const file = join(root.path, 'app', path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, elf(62), 'latin1');
    const files = [{ path, digest: digestBytes(path), executable: true }];
    const release = { executableDigest: digestBytes(executable), artifacts: [{ id: 'app', files }] };
    const plan = planWith({ kind: 'interpreter' }, directory);
    return architecturesOf(plan, release as unknown as SealedRelease, root.path);
  };
  const tool = 'node_modules/@esbuild/linux-x64/bin/esbuild';
  assert.deepEqual(await found('.', tool), []);
  assert.deepEqual(await found('node_modules', '@rollup/rollup-linux-x64-gnu/rollup.linux-x64-gnu.node'), []);
  assert.deepEqual(await found('.', 'node_modules/better-sqlite3/build/Release/better_sqlite3.node'), ['x64']);
  assert.deepEqual(await found('.', tool, tool), ['x64']);
});

test('a sealed image names its own architecture', async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'idunn-architecture-'));
  await writeFile(join(root.path, 'manifest.json'), JSON.stringify([{ Config: 'config.json', Layers: [] }]));
  await writeFile(join(root.path, 'config.json'), JSON.stringify({ architecture: 'amd64', rootfs: { diff_ids: [] } }));
  execFileSync('tar', ['-cf', 'image', 'manifest.json', 'config.json'], { cwd: root.path });
  const plan = planWith({ kind: 'image', image: { artifact: 'image' } });
  assert.deepEqual(await architecturesOf(plan, {} as SealedRelease, root.path), ['x64']);
});
