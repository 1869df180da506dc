import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { libatomic } from './programs.ts';

test('doctor says when apt may remove the library that Node needs', async () => {
  await using work = await mkdtempDisposable('/tmp/idoctor ');
  const file = join(work.path, 'extended_states');
  const entry = (name: string, auto: number) => `Package: ${name}\nArchitecture: amd64\nAuto-Installed: ${auto}\n\n`;
  assert.deepEqual(await libatomic(file), []);
  await writeFile(file, entry('libatomic1', 0) + entry('libgomp1', 1));
  assert.deepEqual(await libatomic(file), []);
  await writeFile(file, entry('libgomp1', 1) + entry('libatomic1', 1));
  assert.match((await libatomic(file))[0]?.remedy ?? '', /apt-mark manual libatomic1/);
});
