import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeFleet } from './lib/fleet.ts';
import { addNotes } from './lib/notes-with-uploads.ts';

test('a version that changes its tables at its start is backed up first, and another is not', async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  await addNotes(fleet);
  const program = await readFile(join(fleet.repository, 'notes/notes.mjs'), 'utf8');
  async function backupsAfter(lastLine: string): Promise<number> {
    await fleet.commit({ 'notes/notes.mjs': program + lastLine });
    const { code, outcome } = await fleet.up('notes');
    assert.equal(code, 0, JSON.stringify(outcome));
    const { out } = await fleet.idunn('backup', 'notes', '--list', '--json');
    return out.match(/"kind": ?"deployment"/g)?.length ?? 0;
  }

  assert.equal(await backupsAfter('// 1'), 0);
  assert.equal(await backupsAfter('// 2'), 0);
  assert.equal(await backupsAfter("database.exec('CREATE TABLE IF NOT EXISTS tags (name TEXT)');"), 1);
});
