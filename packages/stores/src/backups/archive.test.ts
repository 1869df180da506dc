import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gunzipSync, gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { readManifest } from './read-archive.ts';
import { FACTS, STATE, STORES } from './testing/state.ts';
import { unpack } from './unpack.ts';
import { writeArchive } from './write-archive.ts';

const NAMES = ['a.jpg', 'A.jpg', 'with space\\and\nnewline', `größe ${'x'.repeat(200)}`, 'empty'];

/** A packed state; `spoil` changes it before. */
async function packed(t: TestContext, spoil?: (copy: string) => void) {
  const work = mkdtempSync(join(tmpdir(), 'idunn-b-'));
  t.after(() => rmSync(work, { recursive: true }));
  const [copy, file] = [join(work, 'copy'), join(work, 'backup.tar.gz')];
  mkdirSync(join(copy, 'uploads/none'), { recursive: true });
  const database = new DatabaseSync(join(copy, 'app.db'));
  database.exec("CREATE TABLE notes (text TEXT UNIQUE); INSERT INTO notes VALUES ('a kept note')");
  database.close();
  for (const name of NAMES) writeFileSync(join(copy, 'uploads', name), name === 'empty' ? '' : name.repeat(30_000));
  chmodSync(join(copy, 'uploads/a.jpg'), 0o751);
  utimesSync(join(copy, 'uploads/a.jpg'), 1e9, 1e9);
  symlinkSync('/nowhere/at/all', join(copy, 'uploads/link'));
  spoil?.(copy);
  writeFileSync(file, '');
  await writeArchive(copy, file, FACTS);
  let count = 0;
  const whyNot = async (state = STATE): Promise<string> => {
    const answer = await unpack(file, join(work, `out-${++count}`), state);
    return answer.ok ? 'unpacked' : `${answer.refusal.code}: ${answer.refusal.reason}`;
  };
  return { work, copy, file, whyNot };
}

test('files come back with their bytes, names, modes and times, links as links', async (t) => {
  const { work, copy, whyNot } = await packed(t);
  assert.equal(await whyNot(), 'unpacked');
  const uploads = join(work, 'out-1/uploads');
  for (const name of NAMES)
    assert.ok(readFileSync(join(uploads, name)).equals(readFileSync(join(copy, 'uploads', name))));
  const { mode, mtimeMs } = statSync(join(uploads, 'a.jpg'));
  assert.deepEqual([mode & 0o777, mtimeMs, readlinkSync(join(uploads, 'link'))], [0o751, 1e12, '/nowhere/at/all']);
  assert.ok(statSync(join(uploads, 'none')).isDirectory());
});

test('a file that is cut, changed, empty or no backup at all is refused as damaged', async (t) => {
  const { file, whyNot } = await packed(t);
  const whole = readFileSync(file);
  const changed = gzipSync(
    Buffer.from(gunzipSync(whole).toString('latin1').replace('A.jpgA.jpg', 'A.jpgB.jpg'), 'latin1'),
  );
  const cut = [whole.length - 1, whole.length - 9, whole.length >> 1, 30, 0].map((bytes) => whole.subarray(0, bytes));
  for (const bytes of [...cut, gzipSync('some text'), Buffer.from('SQLite format 3\0'), changed]) {
    writeFileSync(file, bytes);
    assert.match(await whyNot(), /^backup-damaged/, `${bytes.length} bytes`);
  }
  assert.match(await whyNot(), /another digest/);
});

test('a database whose file was damaged before it was packed is refused; an index that lags is not', async (t) => {
  const torn = await packed(t, (copy) => {
    const file = join(copy, 'app.db');
    writeFileSync(file, readFileSync(file).fill(0xff, 4_096, 4_200));
  });
  assert.match(await torn.whyNot(), /^backup-damaged.*app\.db is damaged/);
  const lagging = await packed(t, (copy) => {
    const file = join(copy, 'app.db');
    writeFileSync(file, readFileSync(file, 'latin1').replace('a kept note', 'a lost note'), 'latin1');
  });
  assert.match(JSON.stringify(await unpack(lagging.file, join(lagging.work, 'out'), STATE)), /warnings.*from index/);
});

test('a backup of another state, schema or set of stores is refused', async (t) => {
  const { whyNot } = await packed(t);
  assert.match(await whyNot({ ...STATE, stateId: 'shop' }), /^backup-foreign/);
  assert.match(await whyNot({ ...STATE, accepts: ['v2'] }), /^backup-not-accepted.*schema v1/);
  assert.match(await whyNot({ ...STATE, stores: [STORES[0]] }), /^backup-not-accepted.*uploads/);
});

test('nothing is written outside the directory, by a path or through a link', async (t) => {
  const { work, file, whyNot } = await packed(t);
  const manifest = JSON.stringify(await readManifest(file));
  for (const name of ['state/../escaped', 'state/link/escaped']) {
    const tar = pack();
    tar.entry({ name: 'backup.json' }, manifest);
    tar.entry({ name: 'state/link', type: 'symlink', linkname: work });
    tar.entry({ name }, 'text');
    tar.finalize();
    writeFileSync(file, gzipSync(await buffer(tar as AsyncIterable<Uint8Array>)));
    assert.match(await whyNot(), /^backup-damaged.*escaped lies/);
    assert.ok(!existsSync(join(work, 'escaped')));
  }
});

test('a backup of the first format is restored for ever', async (t) => {
  const { work } = await packed(t);
  const golden = fileURLToPath(new URL('../../golden/backup-v1.tar.gz', import.meta.url));
  assert.ok((await unpack(golden, join(work, 'out'), STATE)).ok);
  assert.equal(readFileSync(join(work, 'out/uploads/link'), 'utf8'), 'kept for ever\n');
});

test('F28: a disk that fills in the middle of a large file is named as the cause', async (t) => {
  const { copy } = await packed(t);
  writeFileSync(join(copy, 'app.db'), randomBytes(8_000_000));
  await assert.rejects(writeArchive(copy, '/dev/full', FACTS), /ENOSPC/);
});

test('a time after 2038 comes back', async (t) => {
  const time = new Date('2040-06-01T00:00:00Z');
  const { work, whyNot } = await packed(t, (copy) => utimesSync(join(copy, 'uploads/a.jpg'), time, time));
  assert.equal(await whyNot(), 'unpacked');
  assert.deepEqual(statSync(join(work, 'out-1/uploads/a.jpg')).mtime, time);
});
