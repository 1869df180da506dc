import assert from 'node:assert/strict';
import { test } from 'node:test';
import { syncRemaining } from '../store/sync-remaining.ts';

test('a journal that vanishes before the sync fails no migration, but a database does', async () => {
  const [present, journal] = [import.meta.filename, `${import.meta.filename}-journal`];
  await syncRemaining([], [journal, present]);
  await assert.rejects(syncRemaining([], [journal, `${present}.db`]), /\.db': No such file/);
});
