import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { commandOf, keep, linked, point } from './versions.ts';

function bench(t: TestContext) {
  const work = mkdtempSync(join(tmpdir(), "it's a place-"));
  t.after(() => rmSync(work, { recursive: true }));
  const root = join(work, 'installed');
  for (const name of ['bin', 'dist']) mkdirSync(join(root, name), { recursive: true, mode: 0o700 });
  writeFileSync(join(root, 'bin/idunn'), 'one', { mode: 0o700 });
  writeFileSync(join(root, 'package.json'), '{}', { mode: 0o666 });
  writeFileSync(join(root, 'idunn.js'), 'console.log(process.argv.slice(2).join())');
  const version = { version: '0.1.0', build: 'a'.repeat(12), root, storeFormat: 1 };
  return { root, version, versions: join(work, 'releases/.idunn/home') };
}

test('a kept package outlives its installation, and every user can run it', async (t) => {
  const { root, version, versions } = bench(t);
  const kept = await keep(versions, { ...version, kind: 'package' }, []);
  await point(versions, 'current', kept);
  rmSync(root, { recursive: true });
  assert.equal(readFileSync(commandOf(versions, 'current'), 'utf8'), 'one');
  const modes = ['..', '.', 'current', 'current/bin', 'current/bin/idunn', 'current/package.json'];
  assert.deepEqual(
    modes.map((path) => (statSync(join(versions, path)).mode & 0o777).toString(8)),
    ['755', '755', '755', '755', '755', '644'],
  );
  assert.deepEqual(await linked(versions, 'current'), { ...kept, root: join(versions, kept.build) });
  assert.deepEqual(readdirSync(versions), [kept.build, 'current']);
});

test('a version without a Node of its own is run where it is', async (t) => {
  const { version, versions } = bench(t);
  await point(versions, 'current', await keep(versions, { ...version, kind: 'bundle' }, [process.execPath]));
  assert.equal(execFileSync(commandOf(versions, 'current'), ['a b', 'c'], { encoding: 'utf8' }), 'a b,c\n');
});
