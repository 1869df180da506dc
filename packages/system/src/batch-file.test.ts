import assert from 'node:assert/strict';
import { test } from 'node:test';
import { windowsCommand } from './batch-file.ts';

test('only a batch file on Windows goes through cmd.exe, with each word quoted that needs it', () => {
  for (const program of ['C:\\a.exe', '/usr/bin/a.cmd']) {
    assert.deepEqual(windowsCommand(program, ['%']), { program, words: ['%'], windowsVerbatimArguments: false });
  }
  assert.deepEqual(windowsCommand('C:\\a b\\npm.CMD', ['ci', 'a&b', '', 'x=1', 'out\\']), {
    program: 'C:\\Windows\\System32\\cmd.exe',
    words: ['/d', '/s', '/v:off', '/c', '""C:\\a b\\npm.CMD" ci "a&b" "" "x=1" "out\\\\""'],
    windowsVerbatimArguments: true,
  });
});

test('a word that cmd.exe would act on within quotes is a fault', () => {
  for (const word of ['%PATH%', 'a"&b', 'a\nb']) assert.ok('fault' in windowsCommand('C:\\a.bat', [word]), word);
});
