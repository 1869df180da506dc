import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { watchHandLines } from './hand-lines.ts';

test('a line counts if it is new, repeated or deleted, unless a command did that', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'hand-lines-'));
  t.after(() => rm(directory, { recursive: true }));
  const write = (text: string) => writeFile(join(directory, 'app.toml'), text);
  const byHand = watchHandLines([join(directory, '*.toml')]);
  await write('a\n');
  await byHand.around(() => write('a\nb\nc\n'));
  await byHand.around(async () => {});
  assert.equal(byHand.count(), 1);
  await write('a\na\nb\n');
  await byHand.around(async () => {});
  assert.equal(byHand.count(), 3);
});
