import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import type { EnvFormat } from '@idunn/install/env-file';
import { parseEnvFile } from '@idunn/install/env-file';
import * as fc from 'fast-check';
import { planImport } from './import-plan.ts';

function read(text: Uint8Array | string, format?: EnvFormat): unknown {
  const { entries, faults } = parseEnvFile(typeof text === 'string' ? Buffer.from(text) : text, format);
  if (faults.length > 0) return faults.map(({ line, why }) => `line ${line}: ${why}`);
  return Object.fromEntries(entries.map(({ name, value }) => [name, value]));
}

const FILE = String.raw`# a comment
PLAIN=first
export SPACED = two words  # why
HASH=a#b=c
EMPTY=
DOUBLE="line\nbreak \"quoted\" # kept \d \$HOME" # dropped
SINGLE='$HOME\n'
PEM="-----BEGIN
abc=
-----END"
export SHOP='Ada'\''s apples'
_mixed__Case=5$

PLAIN=again
`;

test('an env file is read as people save it', () => {
  const windows = `\uFEFF${FILE.replaceAll('\n', '\r\n').replace('again', 'grüße')}`;
  for (const bytes of [FILE.replace('again', 'grüße'), windows, Buffer.from(windows, 'utf16le')]) {
    assert.deepEqual(read(bytes), {
      PLAIN: 'grüße',
      SPACED: 'two words',
      HASH: 'a#b=c',
      EMPTY: '',
      DOUBLE: 'line\nbreak "quoted" # kept \\d $HOME',
      SINGLE: '$HOME\\n',
      PEM: '-----BEGIN\nabc=\n-----END',
      SHOP: "Ada's apples",
      _mixed__Case: '5$',
    });
  }
});

test('F30: each fault names its line, and quotes nothing of it', () => {
  assert.deepEqual(read('hunter2\nhunter/2=x\nA="a\nb" hunter2\nB=\'hunter2\nC=1\n'), [
    'line 1: expected NAME=VALUE; a value of several lines needs quotes',
    'line 2: a name has letters, digits, dots, dashes and underscores',
    'line 3: there is text after the value or its closing quote',
    'line 5: the quote is never closed',
  ]);
  assert.deepEqual(read(Buffer.from('A=1\nB=gr\xfcn', 'latin1')), ['line 2: it is not text; save the file as UTF-8']);
});

test('a reference or a command is never read as text by a format that would replace it', () => {
  const values = ['$KEY', '"x$KEY"', `$\{KEY}`, `$\{KEY:-x}`];
  const commands = ['$(cat config/master.key)', '"$(op read x)"'];
  const ticks = ['`hostname`', '"a`id`"'];
  const refused: [EnvFormat | undefined, string[]][] = [
    [undefined, ['$KEY', `$\{KEY}`, ...commands]],
    ['shell', [...values, ...commands, ...ticks, '$$', "$'a'", '~/data', 'a;b', 'a b']],
    ['kamal', [...values, ...commands]],
    ['compose', values],
  ];
  for (const [format, all] of refused) {
    for (const value of all) assert.match(String(read(`A=${value}`, format)), /^line 1: /, `${format} ${value}`);
  }
});

test('a name may be indented with a no-break space, as when it is pasted from a web page', () => {
  assert.deepEqual(read('\u00a0A\u00a0=1'), { A: '1' });
});

test('a doubtful value is stored as 56900372 stored it, with a note', () => {
  for (const [written, value] of [
    [String.raw`"k3\!v9"`, String.raw`k3\!v9`],
    ['`two words`', 'two words'],
    ['x$(9k', 'x$(9k'],
    [`"Hello $\{name}"`, `Hello $\{name}`],
  ]) {
    const { secrets, notes } = planImport(Buffer.from(`A=${written}`), new Set(), {});
    assert.equal(secrets[0]?.value, value);
    assert.match(notes[0] ?? '', /^Line 1: A was stored as text, but .*--format/);
  }
  assert.match(String(read(`PW=x\nURL=pg://u:$\{PW}@h`)), /^line 2: /);
});

test('each format reads a line as its tool does', () => {
  const lines: [EnvFormat, string, string][] = [
    ['docker', '"a" # $b ', '"a" # $b '],
    ['dotenv', 'a#b', 'a'],
    ['dotenv', String.raw`"a\n\"\t$B"`, 'a\n\\"\\t$B'],
    ['compose', 'a#b$$c-$B #d', 'a#b$c-above'],
    ['compose', String.raw`"\t\0101\d\$B"`, '\tA\\d$B'],
    ['compose', String.raw`'it\'s $B'`, "it's $B"],
    ['kamal', String.raw`a\ \$B$B#c`, 'a $Babove'],
    ['kamal', String.raw`"a\nb\d"`, 'a\\nbd'],
    ['systemd', 'a #b $B "c"\\\nd  ', 'a #b $B "c"d'],
    ['systemd', String.raw` "a\n\$" 'b'`, 'a\\n$b'],
    ['shell', `a\\ "$B\\d"'"'`, 'a above\\d"'],
  ];
  for (const [format, text, A] of lines) assert.deepEqual(read(`B=above\nA=${text}\n`, format), { B: 'above', A });
});

test('references cannot make a small file fill the memory', () => {
  assert.match(String(read(`A=x\n${'A=$A$A$A$A\n'.repeat(100)}`, 'compose')), /too large/);
});

const SEED = 37;
const tricky = fc.constantFrom(...'\\"\'`$!#=(){}~; \t\nnrtA1é'.split(''), '😀', '\\n', '$A');
const variables = fc.array(fc.string({ unit: tricky, maxLength: 12 }), { minLength: 1, maxLength: 3 });
const inSingleQuotes = (value: string): string => `'${value.replaceAll("'", "'\\''")}'`;

interface Writer {
  readonly format: EnvFormat;
  readonly line: (name: string, value: string) => string;
  readonly head?: string;
  /** What the tool itself cannot write without loss. */
  readonly loses?: RegExp;
}

/** After Dokku's plugins/config/environment.go, godotenv 1.5.1, Vercel's env/pull.ts and Docker's documentation. */
const WRITERS: Readonly<Record<string, Writer>> = {
  'Dokku’s exports': { format: 'dokku', line: (name, value) => `export ${name}=${inSingleQuotes(value)}\n` },
  'Dokku’s shell': { format: 'dokku', line: (name, value) => `${name}=${inSingleQuotes(value)} ` },
  'Dokku’s envfile': {
    format: 'dokku',
    line: (name, value) => `${name}="${value.replaceAll(/[\\"!$`]/g, '\\$&').replaceAll('\n', '\\n')}"\n`,
  },
  'Vercel’s pull': {
    format: 'vercel',
    head: '# Created by Vercel CLI\n',
    line: (name, value) => `${name}="${value.replaceAll('\n', '\\n')}"\n`,
    loses: /\\[nr]/,
  },
  'Docker’s env file': { format: 'docker', line: (name, value) => `${name}=${value}\n`, loses: /\n/ },
  'Compose’s env file': {
    format: 'compose',
    line: (name, value) => `${name}="${value.replaceAll(/[\\"]/g, '\\$&').replaceAll('$', '$$$$')}"\n`,
  },
};

test('a password with a dollar sign is stored and named; a reference to a line above or a cut key is refused', () => {
  const planned = (text: string, format?: EnvFormat) =>
    planImport(Buffer.from(text), new Set(), format ? { format } : {});
  for (const value of ['pa$word', '$2b$10$abc', 'a`id`']) {
    const { secrets, notes } = planned(`A="${value}"`);
    assert.deepEqual([secrets[0]?.value, notes[0]?.startsWith('Line 1: A looks like a reference')], [value, true]);
  }
  assert.match(String(read('PW=x\nURL=pg://u:$PW@h')), /^line 2: /);
  assert.match(String(read('KEY=-----BEGIN KEY-----\nMIIsecret==')), /^line 1: it has only the first line of a key/);
  assert.deepEqual(planned('P=ab#c', 'dotenv').notes, ['Line 1: P ends at its #.']);
});

for (const [tool, { format, line, head = '', loses }] of Object.entries(WRITERS)) {
  test(`${tool} comes back exactly with its format; without, exactly or with the line named`, async () => {
    const property = fc.property(variables, (values) => {
      fc.pre(!values.some((value) => loses?.test(value)));
      const written = values.map((value, at) => [`Name_${at}`, value] as const);
      const text = head + written.map(([name, value]) => line(name, value)).join('');
      assert.deepEqual(read(text, format), Object.fromEntries(written));
      const { secrets, faults, notes } = planImport(Buffer.from(text), new Set(), { allowEmpty: true });
      const naming = new RegExp(`--format .*${format}|looks like a reference|stored as text`);
      if (faults.length > 0 || notes.some((note) => naming.test(note))) return;
      assert.deepEqual(
        Object.fromEntries(secrets.map(({ name, value }) => [name, value])),
        Object.fromEntries(written),
      );
    });
    await fc.assert(property, { seed: SEED, numRuns: 500 });
  });
}

test('what the format shell accepts, a real shell reads alike', { skip: process.platform === 'win32' }, async () => {
  const unit = fc.constantFrom(...'\\\\""\'\'$#=!{} \nab'.split(''), '$B');
  const texts = await fc.sample(fc.string({ unit, maxLength: 8 }), { seed: SEED, numRuns: 3_000 });
  const accepted = texts.flatMap((text) => {
    const { entries, faults } = parseEnvFile(Buffer.from(`B=above\nA=${text}\n`), 'shell');
    return faults.length === 0 && entries.length === 2 ? [{ text, value: entries[1]?.value }] : [];
  });
  assert.ok(accepted.length > 500);
  const input = accepted.map(({ text }) => `B=above\nA=${text}\n\nprintf '%s\\0' "$A"\n`).join('');
  const values = execFileSync('/bin/sh', { input, encoding: 'utf8', env: {} }).split('\0');
  for (const [at, { text, value }] of accepted.entries()) assert.equal(value, values[at], text);
});
