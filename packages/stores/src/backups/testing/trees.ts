import { createHash } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  ftruncateSync,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { asProgram, cipherText, PECULIAR } from '@idunn/kernel/testing';
import * as fc from 'fast-check';

const ODD_NAMES = [
  'a',
  'A',
  'a-wal',
  'a-shm',
  'a-journal',
  ' ',
  '-rf',
  '.hidden',
  'new\nline',
  'back\\slash',
  '\uFEFFb',
];
const name = fc.oneof(
  fc.constantFrom(...ODD_NAMES, 'x'.repeat(101), 'x'.repeat(255), 'é', 'e\u0301', '?mode=ro#%41', '.idunn-lease'),
  fc.string({ unit: 'grapheme', minLength: 1, maxLength: 12 }).filter((text) => !/[/\0]|^\.\.?$/.test(text)),
);

/** Statements that make a database, in either journal mode. */
export const databases = fc
  .record({
    mode: fc.constantFrom('wal', 'delete'),
    pageBytes: fc.constantFrom(512, 4_096, 65_536),
    rows: fc.array(fc.nat(9_000), { maxLength: 8 }),
    more: fc.constantFrom('', ...Object.values(PECULIAR)),
  })
  .map(({ mode, pageBytes, rows, more }) =>
    [
      `PRAGMA page_size = ${pageBytes}; PRAGMA journal_mode = ${mode}; CREATE TABLE rows (n, text)`,
      ...rows.map((n) => `INSERT INTO rows VALUES (${n}, format('%.*c', ${n}, 'x'))`),
      'DELETE FROM rows WHERE n % 3 = 0',
      more,
    ].join(';'),
  );

const content = fc.oneof(
  fc.record({ kind: fc.constant('file'), bytes: fc.constantFrom(1, 511, 512, 5_000, 1_100_000) }),
  fc.record({ kind: fc.constant('sparse'), at: fc.nat(1_000_000), bytes: fc.integer({ min: 1_100_000, max: 2e6 }) }),
  fc.record({ kind: fc.constant('database'), statements: databases }),
  fc.record({ kind: fc.constant('link'), aim: fc.oneof(name, fc.constantFrom('.', '../app.db', '/', '../../../..')) }),
  fc.record({ kind: fc.constantFrom('directory', 'directory', 'hard link', 'empty') }),
);

/** Entries, each of which goes into one of the directories before it. */
export const trees = fc.array(
  fc.record({
    name,
    content,
    parent: fc.nat(),
    mode: fc.nat(0o3777),
    timeMs: fc.oneof(fc.integer({ min: -1e11, max: 4e12 }), fc.constantFrom(0, 1e12)),
  }),
  { maxLength: 40, size: 'max' },
);

type Tree = typeof trees extends fc.Arbitrary<infer Entries> ? Entries : never;

/** Makes the entries below `top`, and its databases first in `drafts`. One whose name is taken is passed over. */
export function plant(top: string, tree: Tree, drafts: string): void {
  const directories = [top];
  const files: string[] = [];
  const finish: (() => void)[] = [];
  for (const [index, { name: own, content: what, parent, mode, timeMs }] of tree.entries()) {
    const path = join(directories[parent % directories.length] ?? top, own);
    if (path.length > 700 || lstatSync(path, { throwIfNoEntry: false }) !== undefined) continue;
    if (what.kind === 'directory') mkdirSync(path);
    else if (what.kind === 'link') symlinkSync(what.aim, path);
    else if (what.kind === 'file') writeFileSync(path, Buffer.concat([Buffer.from('x'), cipherText(what.bytes - 1)]));
    else if (what.kind === 'sparse') writeWithHoles(path, what.at, what.bytes);
    else if (what.kind === 'database') upload(what.statements, join(drafts, `upload-${index}`), path);
    else if (what.kind === 'hard link' && files[0] !== undefined) linkSync(files[0], path);
    // An empty file of such a name beside a database is SQLite's own.
    else writeFileSync(path, /-(?:wal|shm|journal)$/.test(own) ? 'text' : '');
    if (what.kind !== 'link') (what.kind === 'directory' ? directories : files).push(path);
    finish.unshift(() => {
      if (what.kind !== 'link') chmodSync(path, what.kind === 'directory' ? mode | 0o500 : (mode & 0o777) | 0o400);
      lutimesSync(path, new Date(timeMs), new Date(timeMs));
    });
  }
  for (const step of finish) step();
}

function upload(statements: string, draft: string, path: string): void {
  writeFileSync(draft, '');
  asProgram(draft, statements);
  writeFileSync(path, readFileSync(draft));
}

function writeWithHoles(path: string, at: number, bytes: number): void {
  const file = openSync(path, 'wx');
  writeSync(file, 'x', 0);
  writeSync(file, 'between holes', at);
  ftruncateSync(file, bytes);
  closeSync(file);
}

/** All that a backup promises of a file or a tree, a line for each entry. */
export function describe(top: string, path = '.'): readonly string[] {
  const file = join(top, path);
  const status = lstatSync(file);
  const line = `${JSON.stringify(path)} ${status.mode.toString(8)} ${status.mtime.toISOString()}`;
  if (status.isSymbolicLink()) return [`${line} -> ${readlinkSync(file)}`];
  if (status.isDirectory()) return [line, ...readdirSync(file).flatMap((own) => describe(top, join(path, own)))];
  const holes = status.blocks * 512 < status.size / 2 ? ' sparse' : '';
  return [`${line} ${createHash('sha256').update(readFileSync(file)).digest('hex')}${holes}`];
}
