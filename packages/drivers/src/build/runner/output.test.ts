import assert from 'node:assert/strict';
import { devNull } from 'node:os';
import { test } from 'node:test';
import { LastLines, StepOutput } from './output.ts';

test('a long line is cut to a text that a record can hold', () => {
  const last = new LastLines(() => {});
  last.add('stdout', Buffer.from(`x${'🌳'.repeat(3_000)}\n`));
  assert.deepEqual(last.end(), [`x${'🌳'.repeat(999)}\ufffd`]);
});

test('lines past the limit are no progress, and the last of them are still kept', async () => {
  const told: string[] = [];
  const output = await StepOutput.open(devNull, 4, (line) => told.push(line));
  assert.equal(await output.add('stdout', Buffer.from(`a\nb\n${'x\n'.repeat(1_000)}last\n`)), 'over');
  assert.deepEqual([told, (await output.close()).at(-1)], [['a', 'b'], 'last']);
});
