import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandLine, environmentBlock, unstartable } from './command-line.ts';

test('words are quoted by the rules of the C runtime', () => {
  for (const [word, written] of [
    ['C:\\a\\b\\', 'C:\\a\\b\\'],
    ['', '""'],
    ['C:\\my files\\', '"C:\\my files\\\\"'],
    ['say "hi"', '"say \\"hi\\""'],
    ['a\\"b', '"a\\\\\\"b"'],
    ['a\\\\ b', '"a\\\\ b"'],
    ['one\ttwo', '"one\ttwo"'],
  ] as const) {
    assert.equal(commandLine(['p', word]), `p ${written}`);
  }
});

test('the environment is sorted without regard to case', () => {
  assert.equal(environmentBlock({ b: '2', C_D: 'x=y', CA: '', a: '1' }), 'a=1\0b=2\0CA=\0C_D=x=y\0\0');
});

test('what Windows would start otherwise than it is written is named', () => {
  assert.equal(unstartable(['C:\\app', 'x.bat'], { A: '1' }), null);
  assert.match(unstartable(['C:\\run.CMD. '], {}) ?? '', /batch file/);
  assert.match(unstartable(['p', 'x'.repeat(40_000)], {}) ?? '', /32767 characters/);
  assert.match(unstartable(['p'], { A: 'x\0B=y' }) ?? '', /zero byte/);
  assert.match(unstartable(['p'], { Path: '', PATH: '' }) ?? '', /PATH twice/);
});
