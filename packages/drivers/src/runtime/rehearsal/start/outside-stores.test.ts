import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import { type ProgramView, strayQuestion, strayWarning, withDatabaseHint } from './outside-stores.ts';

const VIEW = {
  launch: { program: { kind: 'interpreter' } },
  state: { root: '/srv/shop', stores: [{ id: 'app', kind: 'sqlite', path: 'app.db' }] },
  tree: '/releases/1/app',
} as unknown as ProgramView;
const linesFor = (file: string): string =>
  strayWarning(file, VIEW)
    .split('\n')
    .slice(2)
    .map((line) => line.trim())
    .join('; ');

test('the recipe lines fit the place of the database', () => {
  assert.equal(linesFor('/srv/shop/queue/Jobs.db'), 'id = "jobs"; kind = "sqlite"; path = "queue/Jobs.db"');
  assert.match(linesFor('/releases/1/app/tmp/1.db'), /^id = "db"; .*"1.db"; mount = "tmp\/1.db"; Then take "tmp" out/);
  assert.match(
    linesFor('/tmp/app.sqlite'),
    /^id = "app-2"; kind = "sqlite"; path = "app.sqlite"; .*"state-path:app-2"/,
  );
  assert.match(strayWarning('/srv/shop-2/x.db', VIEW), /outside the stores: \/srv\/shop-2\/x\.db\..*the real file/);
});

test('the consent to a database names nothing that the next release or start would change', () => {
  const view = { ...VIEW, launch: { ...VIEW.launch, writable: { artifact: 'app', scratch: ['tmp'], mounts: [] } } };
  const files = ['/srv/shop/queue/jobs.db', '/releases/1/app/tmp/1.db', '/tmp/x7Kq.sqlite', '/var/lib/shop.db'];
  assert.deepEqual(
    files.map((file) => strayQuestion(file, view).consent),
    ['no-backup:queue/jobs.db', 'no-backup:tmp', 'no-backup:/tmp', 'no-backup:/var/lib/shop.db'],
  );
});

test('a failure speaks of stores only where SQLite could not write', () => {
  const why = refusal('rehearsal-failed', 'It failed.');
  assert.equal(withDatabaseHint(why, 'sqlite3.OperationalError: no such table: todos'), why);
  assert.match(withDatabaseHint(why, 'sqlite3.OperationalError: unable to open database file').remedy, /state\.store/);
});
