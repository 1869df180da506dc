import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkHost } from '@idunn/config';
import { binding, change, docsExample, fleetOf, hostFacts, machinePath } from '@idunn/config/testing';
import { unfitTree } from '../adapters/windows-tree.ts';

test('a path is absolute by its own shape', () => {
  for (const path of ['/', '/srv/a b', 'C:\\', 'c:\\Program Files (x86)\\Grüße\\a.exe']) machinePath.parse(path);
  const unlike = [
    'C:',
    'C:a',
    'C:/a',
    'C:\\a\\',
    'C:\\a\\..\\b',
    'C:\\\\a',
    '\\\\host\\a',
    '\\a',
    'C:\\nul',
    'C:\\a:b',
  ];
  for (const path of unlike) assert.match(machinePath.safeParse(path).error?.message ?? '', /for Windows like/, path);
  assert.match(machinePath.safeParse('srv/a').error?.message ?? '', /an absolute path, without/);
});

test('a path of the other system is refused by its field, and nothing else is said of it', () => {
  const bound = binding(change(docsExample('binding'), '"/srv/ghostlight"', "'C:\\Data'"));
  const faults = (more = {}) =>
    checkHost(fleetOf(bound), bound, 'local', hostFacts(more)).map(({ message }) => message);
  assert.deepEqual(faults(), [
    'state.root: C:\\Data is a Windows path, and the machine "local" runs Linux; write "/…"',
  ]);
  const onWindows = faults({ platform: 'windows' });
  assert.equal(onWindows.length, 3);
  for (const message of onWindows) assert.match(message, /^(?:interpreter|secret|runner)\..* is a Linux path/);
});

test('a tree that Windows cannot hold is told by the name at fault', () => {
  const why = (...paths: string[]) =>
    unfitTree(paths.map((path) => ({ path, executable: false, isLink: path === 'l' })));
  assert.equal(why('a/b', 'a/c', 'auxiliary.c', 'com10', '.gitignore', 'Grüße und/b'), null);
  assert.equal(why('src/AUX.tar.gz'), '"src/AUX.tar.gz": Windows takes AUX.tar.gz for a device');
  assert.equal(why('Docs/a', 'docs/b'), '"Docs" and "docs" are one name there');
  assert.equal(why('l'), '"l" is a symbolic link');
  for (const path of ['a:b', '..\\out', 'a./b', 'a ', 'a?', 'nul /b']) assert.notEqual(why(path), null, path);
});
