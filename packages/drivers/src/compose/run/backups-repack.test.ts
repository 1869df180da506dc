import assert from 'node:assert/strict';
import {
  chmodSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { type BackupFacts, keepUploadedBackup } from '@idunn/stores';
import { backupContext, FACTS, isMisplaced, packExact, repack, STATE, unpackExact } from '@idunn/stores/testing';
import { inForeground } from '@idunn/system';
import { readLedger } from '../../compose/run/stored.ts';

const state = { ...STATE, stores: [PROJECT_STORE], project: {} } as unknown as StateContract;
const upload = { state, fleet: 'here', target: 'app', actor: 'bo', nowMs: Date.parse(FACTS.takenAt) };

/** Packs a project's data after `change`, and repacks that as an upload. */
async function uploaded(t: TestContext, change: (data: string) => void, facts: Partial<BackupFacts> = {}) {
  const work = mkdtempSync(join(tmpdir(), 'idunn-repack-'));
  t.after(() => rmSync(work, { recursive: true }));
  const [data, from, file] = [join(work, 'data'), join(work, 'from'), join(work, 'file')];
  mkdirSync(join(data, 'volumes/db'), { recursive: true });
  for (const empty of [from, file, join(data, 'project.json')]) writeFileSync(empty, '');
  change(data);
  await packExact(work, from, { ...FACTS, kind: 'scheduled', stores: [PROJECT_STORE], ...facts });
  const outcome = await repack({ from, file, upload });
  return { work, file, code: outcome.ok ? 'kept' : outcome.refusal.code };
}

test('an upload keeps its content and links, loses its setuid bits, and belongs to this fleet', async (t) => {
  const name = `größe ${'x'.repeat(200)}`;
  const { work, file } = await uploaded(t, (data) => {
    const program = join(data, 'volumes/db', name);
    writeFileSync(program, name.repeat(9_000));
    chmodSync(program, 0o6755);
    linkSync(program, join(data, 'volumes/db/second'));
    symlinkSync(name, join(data, 'volumes/db/third'));
  });
  const { fleet, kind, actor, flaws } = must(await unpackExact(file, join(work, 'out'), state));
  assert.deepEqual([fleet, kind, actor, flaws.length], ['here', 'manual', 'bo', 1]);
  const third = join(work, 'out/data/volumes/db/third');
  assert.deepEqual([statSync(third).mode & 0o7777, statSync(third).nlink], [0o755, 2]);
  assert.equal(readFileSync(third, 'utf8'), name.repeat(9_000));
});

test('an upload has no link where Idunn reads or writes', async (t) => {
  for (const place of ['project.json.next', 'drafts', 'files', 'volumes/other']) {
    assert.equal(
      (await uploaded(t, (data) => symlinkSync('nowhere', join(data, place)))).code,
      'backup-damaged',
      place,
    );
  }
  const linked = await uploaded(t, (data) => linkSync(join(data, 'project.json'), join(data, 'volumes/db/ledger')));
  assert.equal(linked.code, 'backup-damaged');
  const misplaced = ['uploads/link', 'uploads', 'app.db-wal'].filter((path) =>
    isMisplaced({ path, type: 'symlink', mode: 0, size: 0, linkname: 'nowhere' }, STATE),
  );
  assert.deepEqual(misplaced, ['uploads', 'app.db-wal']);
});

test('a restored ledger names no path outside the data', async (t) => {
  const { work } = await uploaded(t, (data) => writeFileSync(join(data, 'project.json'), '{"volumes":["a/../../b"]}'));
  await assert.rejects(readLedger({ data: join(work, 'data') }), /damaged/);
});

test('a backup of another service, or from the future, is refused', async (t) => {
  assert.equal((await uploaded(t, () => {}, { stateId: 'other' })).code, 'backup-foreign');
  assert.equal((await uploaded(t, () => {}, { takenAt: '2999-01-01T00:00:00.000Z' })).code, 'backup-not-accepted');
});

test('an upload that the disk has no room for is refused unread, and leaves nothing', async (t) => {
  const { driver, uploads: directory, top } = backupContext(t);
  const [order, content] = [{ ...upload, id: 'upload', directory, bytes: 2 ** 50 }, Readable.from(['x'])];
  const kept = await keepUploadedBackup({ driver, inBackground: inForeground }, order, content, t.signal);
  assert.deepEqual([!kept.ok && kept.refusal.code, content.readableDidRead], ['backup-no-space', false]);
  assert.deepEqual([...readdirSync(directory), ...readdirSync(join(top, 'scratch'))], []);
});
