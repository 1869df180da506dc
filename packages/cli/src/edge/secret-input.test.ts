import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { type HiddenPrompt, readSecretInput } from './secret-input.ts';

test('a pause ends a typed value, but not a typed env file', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const typed = async (endsWith: HiddenPrompt['endsWith']): Promise<string> => {
    const terminal = Object.assign(new PassThrough(), { isTTY: true });
    const read = readSecretInput(terminal, { text: '', endsWith }, 100);
    for (const keys of ['A=1\r', 'B=2\r', '\u0004']) {
      terminal.write(keys);
      await setImmediate();
      t.mock.timers.runAll();
    }
    return String(await read);
  };
  assert.equal(await typed('line'), 'A=1\n');
  assert.equal(await typed('ctrl-d'), 'A=1\nB=2\n');
});
