import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseEnvFile } from './env-file.ts';

const read = (bytes: Buffer): unknown => {
  const parsed = parseEnvFile(bytes);
  return 'faults' in parsed ? parsed.faults : Object.fromEntries(parsed.values);
};

const FILE = String.raw`# a comment
PLAIN=first
export SPACED = two words  # why
HASH=a#b=c
EMPTY=
DOUBLE="line\nbreak \"quoted\" # kept \d" # dropped
SINGLE='$HOME\n'
PEM="-----BEGIN
abc=
-----END"

PLAIN=grüße
`;

test('an env file is read as people save it', () => {
  const windows = `\uFEFF${FILE.replaceAll('\n', '\r\n')}`;
  for (const bytes of [Buffer.from(FILE), Buffer.from(windows), Buffer.from(windows, 'utf16le')]) {
    assert.deepEqual(read(bytes), {
      PLAIN: 'grüße',
      SPACED: 'two words',
      HASH: 'a#b=c',
      EMPTY: '',
      DOUBLE: 'line\nbreak "quoted" # kept \\d',
      SINGLE: '$HOME\\n',
      PEM: '-----BEGIN\nabc=\n-----END',
    });
  }
});

test('F30: each fault names its line, and quotes nothing of it', () => {
  assert.deepEqual(read(Buffer.from('hunter2\nhunter/2=x\nA="a\nb" hunter2\nB=\'hunter2\nC=1\n')), [
    'line 1: expected NAME=VALUE; a value of several lines needs quotes',
    'line 2: a name has up to 100 letters, digits, dots, dashes and underscores, a letter or digit first',
    'line 4: there is text after the closing quote',
    'line 5: the quote is never closed',
  ]);
  assert.deepEqual(read(Buffer.from('A=1\nB=gr\xfcn', 'latin1')), ['line 2: it is not text; save the file as UTF-8']);
});
