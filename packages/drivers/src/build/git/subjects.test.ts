import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { CommitSubjects, subjectIn } from './subjects.ts';

test('the subject is the first line of the message, also behind a signature', () => {
  const head = 'tree 1\nauthor a\ngpgsig -----BEGIN\n \n -----END\n\n';
  assert.equal(subjectIn(Buffer.from(`${head}Größer\r\n\nThe body\n`)), 'Größer');
  assert.equal(subjectIn(Buffer.from(head)), '');
  assert.equal(subjectIn(Buffer.from(head + 'x'.repeat(9_000))).length, 200);
});

test('subjects outlive the daemon, are bounded, and survive a damaged file', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'idunn subjects-'));
  t.after(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, 'shop.json'), '[["a"');
  const subjects = new CommitSubjects(directory);
  assert.equal(subjects.of('shop', 'c100'), undefined);
  for (let count = 0; count <= 100; count++) subjects.keep('shop', `c${count}`, `Change ${count}`);
  assert.equal(subjects.of('shop', 'c100'), 'Change 100');
  const next = new CommitSubjects(directory);
  assert.deepEqual(
    [next.of('shop', 'c0'), next.of('web', 'c1'), next.of('shop', 'c1')],
    [undefined, undefined, 'Change 1'],
  );
  next.forget('shop');
  assert.equal(next.of('shop', 'c1'), undefined);
});
