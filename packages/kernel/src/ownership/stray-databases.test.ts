import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { strayDatabases } from './stray-databases.ts';

const DATABASE = 'SQLite format 3\0and so on';
const uid = process.getuid?.() ?? 0;
const since = (sinceMs: number) => ({ pids: [], sinceMs });

function tree(t: TestContext, files: Readonly<Record<string, string>>): (path: string) => string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'idunn stray-')));
  t.after(() => rmSync(root, { recursive: true }));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
  return (path) => join(root, path);
}

test('a database beside the stores is found by its content, or by its name while it is empty', async (t) => {
  const stored = { 'app.db': DATABASE, 'uploads/sent.db': DATABASE };
  const at = tree(t, { ...stored, 'queue/jobs': DATABASE, 'new.sqlite3': '', 'thumbs.db': 'other', 'app.pid': '' });
  const search = { stores: [at('app.db'), at('uploads'), at('never made')], own: [at('')], shared: [], uid };
  assert.deepEqual(await strayDatabases(search, since(0)), [at('new.sqlite3'), at('queue/jobs')]);
});

test('in a shared directory only a new file of the program’s user counts', async (t) => {
  const at = tree(t, { 'app.db': DATABASE, 'of-another/app.db': DATABASE });
  const search = { stores: [], own: [], shared: [at('')], uid };
  const bornMs = statSync(at('app.db')).birthtimeMs;
  assert.deepEqual(await strayDatabases(search, since(bornMs)), [at('app.db')]);
  assert.deepEqual(await strayDatabases(search, since(bornMs + 1)), []);
  assert.deepEqual(await strayDatabases({ ...search, uid: uid + 1 }, since(bornMs)), []);
});

test('a database that the program holds open for writing is found anywhere', async (t) => {
  const at = tree(t, { 'written.db': DATABASE, 'read.db': DATABASE });
  const text = `fs.openSync(process.argv[1], 'r+'); fs.openSync(process.argv[2], 'r');
    console.log(); process.stdin.resume();`;
  const program = spawn(process.execPath, ['-e', text, at('written.db'), at('read.db')]);
  t.after(() => program.kill());
  await once(program.stdout, 'data');
  const running = { pids: [program.pid ?? 0], sinceMs: 0, root: `/proc/${program.pid}/root` };
  assert.deepEqual(await strayDatabases({ stores: [], own: [], shared: [], uid }, running), [at('written.db')]);
});
