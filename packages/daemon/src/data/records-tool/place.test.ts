import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { addMissing, exchange, hasRecordsOrKeys } from './place.ts';

function filled(t: TestContext, text: string, ...files: readonly string[]): string {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-place-'));
  t.after(() => rmSync(directory, { recursive: true }));
  for (const file of files) {
    mkdirSync(dirname(join(directory, file)), { recursive: true });
    writeFileSync(join(directory, file), text);
  }
  return directory;
}

const FILES = ['records.sqlite', 'keys/authority', 'secrets.key'];
const textsIn = (directory: string, files = FILES): readonly (string | null)[] =>
  files.map((file) => (existsSync(join(directory, file)) ? readFileSync(join(directory, file), 'utf8') : null));

test('I6: killed after any move, no records lie beside other keys, and the next restore loses nothing', async (t) => {
  const backup = filled(t, 'backup', ...FILES);
  for (let lives = 1; ; lives++) {
    const state = filled(t, 'here', ...FILES, 'records.sqlite-wal', 'router.json', 'backups/one');
    let moves = 0;
    const dying: typeof rename = (from, to) =>
      rename(from, to).then(() => (++moves === lives ? assert.fail() : undefined));
    await exchange(backup, state, { resumes: false, nowMs: 1 }, dying).catch(() => null);
    if (moves < lives) return assert.equal(moves, 9);
    if (existsSync(join(state, 'records.sqlite'))) assert.deepEqual(textsIn(state), ['backup', 'backup', 'backup']);
    else assert.equal(hasRecordsOrKeys(state), false);

    await exchange(backup, state, { resumes: false, nowMs: 2 });
    assert.deepEqual(textsIn(state), ['backup', 'backup', 'backup']);
    const [aside = '', ...rest] = readdirSync(state).toSorted();
    assert.deepEqual(textsIn(join(state, aside), [...FILES, 'records.sqlite-wal']), ['here', 'here', 'here', 'here']);
    assert.deepEqual(
      rest.filter((name) => !name.startsWith('.replaced-')),
      ['backups', 'keys', 'records.sqlite', 'secrets.key'],
    );
  }
});

test('the backup’s list of sites is taken only by a fleet that resumes and has none', async (t) => {
  const after = async (resumes: boolean, ...here: readonly string[]) => {
    const state = filled(t, 'here', ...here);
    await exchange(filled(t, 'backup', ...FILES, 'sites.json'), state, { resumes, nowMs: 1 });
    return textsIn(state, ['sites.json'])[0];
  };
  assert.deepEqual([await after(true), await after(true, 'sites.json')], ['backup', 'here']);
  assert.deepEqual([await after(false), await after(false, 'sites.json')], [null, null]);
});

test('configuration that is here stays, and is named if it differs', async (t) => {
  const files = ['fleet.toml', 'bindings/a.toml', 'bindings/b.toml'];
  const here = filled(t, 'here', 'bindings/a.toml');
  assert.deepEqual(await addMissing(filled(t, 'backup', ...files), here), [join(here, 'bindings/a.toml')]);
  assert.deepEqual(textsIn(here, files), ['backup', 'here', 'backup']);
});
