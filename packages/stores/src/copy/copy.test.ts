import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { StateStore } from '@idunn/config';
import { systemTimers } from '@idunn/kernel';
import type { CopyOrders } from './copy-orders.ts';
import { runCopier } from './run-copier.ts';

const db: StateStore = { id: 'db', kind: 'sqlite', path: 'data/app.db' };
const files: StateStore = { id: 'uploads', kind: 'files', path: 'uploads' };

class Place {
  readonly from: string;
  readonly #root: string;
  readonly #programs: ChildProcess[] = [];
  #copies = 0;

  constructor(t: TestContext) {
    this.#root = mkdtempSync(join(tmpdir(), 'idunn-c-'));
    this.from = join(this.#root, 'state');
    mkdirSync(join(this.from, 'data'), { recursive: true });
    t.after(async () => {
      for (const program of this.#programs) await end(program);
      rmSync(this.#root, { recursive: true });
    });
  }

  get file(): string {
    return join(this.from, db.path);
  }

  /** A program that writes until it is refused; ready when this resolves. */
  async writer(mode: string, how = 'go', locking = 'normal'): Promise<ChildProcess> {
    const script = fileURLToPath(new URL('testing/pair-writer.ts', import.meta.url));
    const child = spawn(process.execPath, [script, this.file, mode, how, locking], { stdio: ['pipe', 'pipe', 'pipe'] });
    this.#programs.push(child);
    const said = how === 'hold' ? 'holding' : 'ready';
    for await (const line of createInterface({ input: child.stdout })) if (line === said) break;
    return child;
  }

  async copy(stores: readonly StateStore[] = [db], limitBytes = 1e9, more: Partial<CopyOrders> = {}) {
    this.#copies += 1;
    const to = join(this.#root, `copy-${this.#copies}`);
    const signal = new AbortController().signal;
    const orders = { from: this.from, to, stores, limitBytes, ...more };
    const answer = await runCopier(orders, { activation: 'none', timers: systemTimers, signal });
    return { to, answer };
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGKILL');
  await once(child, 'exit');
}

/** The one value that all rows of a consistent copy have. */
function momentOf(file: string): number {
  const database = new DatabaseSync(file);
  const values = database.prepare('SELECT DISTINCT v FROM pairs').all();
  assert.equal(database.prepare('PRAGMA integrity_check').get()?.['integrity_check'], 'ok');
  database.close();
  assert.equal(values.length, 1, 'the copy is of one moment');
  return values[0]?.['v'] as number;
}

for (const [mode, locking] of [
  ...['wal', 'delete', 'truncate', 'persist'].map((each) => [each, 'normal'] as const),
  ...['wal', 'delete'].map((each) => [each, 'exclusive'] as const),
] as const) {
  const held = locking === 'exclusive' ? ' that its program holds alone' : '';
  test(`I7: a database in ${mode} mode${held} is copied at one moment, its writer never refused a lock`, async (t) => {
    const place = new Place(t);
    const writer = await place.writer(mode, 'go', locking);
    const moments: number[] = [];
    for (let turn = 0; turn < 4; turn++) {
      const { to, answer } = await place.copy();
      assert.equal(answer.kind, 'copied', JSON.stringify(answer));
      moments.push(momentOf(join(to, db.path)));
    }
    assert.equal(writer.exitCode, null, String(writer.stderr?.read() ?? ''));
    assert.ok((moments.at(-1) ?? 0) > (moments[0] ?? 0), 'it wrote on between the copies');
  });
}

test('I7: a database inside a directory is copied at one moment too, with nothing of its log', async (t) => {
  for (const mode of ['wal', 'delete']) {
    const place = new Place(t);
    const writer = await place.writer(mode);
    for (let turn = 0; turn < 4; turn++) {
      const { to, answer } = await place.copy([{ id: 'all', kind: 'files', path: 'data' }]);
      assert.equal(answer.kind, 'copied', JSON.stringify(answer));
      assert.deepEqual(readdirSync(join(to, 'data')), ['app.db']);
      assert.ok(momentOf(join(to, db.path)) >= 0);
    }
    assert.equal(writer.exitCode, null, String(writer.stderr?.read() ?? ''));
  }
});

test('I6: what a killed writer left half-written is rolled back in the copy, and only there', async (t) => {
  for (const alive of [true, false]) {
    const place = new Place(t);
    const writer = await place.writer('delete', 'hold');
    if (!alive) await end(writer);
    const before = readFileSync(`${place.file}-journal`);
    const { to, answer } = await place.copy();
    assert.equal(answer.kind, 'copied', JSON.stringify(answer));
    assert.equal(momentOf(join(to, db.path)), 3);
    assert.deepEqual(readFileSync(`${place.file}-journal`), before);
  }
});

test('a copy of a WAL database leaves its log and its index as they are, though nobody has it open', async (t) => {
  const place = new Place(t);
  await end(await place.writer('wal'));
  const before = readFileSync(`${place.file}-wal`);
  assert.equal((await place.copy()).answer.kind, 'copied');
  assert.deepEqual(readFileSync(`${place.file}-wal`), before);
});

test('no copy makes a file beside a database, whatever its program has left there', async (t) => {
  for (const missing of [['-shm'], ['-wal', '-shm']]) {
    const place = new Place(t);
    await end(await place.writer('wal'));
    if (missing.includes('-wal')) momentOf(place.file);
    for (const side of missing) rmSync(`${place.file}${side}`, { force: true });
    const before = readdirSync(join(place.from, 'data'));
    for (const store of [db, { ...files, path: 'data' }]) {
      const { to } = await place.copy([store], 1e9, { isKept: true });
      assert.deepEqual([readdirSync(join(place.from, 'data')), readdirSync(join(to, 'data'))], [before, ['app.db']]);
      assert.ok(momentOf(join(to, db.path)) >= 0);
    }
  }
});

test('I1: the lease row of a copy names nobody, and belongs to no state', async (t) => {
  const place = new Place(t);
  const database = new DatabaseSync(place.file);
  database.exec(`CREATE TABLE idunn_lease (id, state_id TEXT, epoch, activation, release, state_schema);
    INSERT INTO idunn_lease VALUES (1, 'game', 7, 'act-a', 'r', 'v1')`);
  database.close();
  const { to } = await place.copy();
  const copy = new DatabaseSync(join(to, db.path));
  const { state_id: stateId, activation } = copy.prepare('SELECT * FROM idunn_lease').get() ?? {};
  copy.close();
  assert.deepEqual([stateId, activation], ['copy of game', null]);
});

test('files are copied with their modes; no link is followed, and none leads out of the copy', async (t) => {
  const place = new Place(t);
  const root = join(place.from, 'uploads');
  mkdirSync(join(root, 'deep/er'), { recursive: true });
  writeFileSync(join(root, 'deep/er/a.txt'), 'a', { mode: 0o640 });
  symlinkSync('deep/er/a.txt', join(root, 'inside'));
  symlinkSync('../data', join(root, 'outside'));
  symlinkSync('/etc/passwd', join(root, 'absolute'));
  symlinkSync('/', join(root, 'deep/all'));
  const { to, answer } = await place.copy([files, { ...files, id: 'none', path: 'none' }]);
  assert.equal(answer.kind, 'copied', JSON.stringify(answer));
  const names = readdirSync(join(to, 'uploads'), { recursive: true, encoding: 'utf8' }).toSorted();
  assert.deepEqual(names, ['deep', 'deep/er', 'deep/er/a.txt', 'inside']);
  assert.equal(readlinkSync(join(to, 'uploads/inside')), 'deep/er/a.txt');
  assert.equal(statSync(join(to, 'uploads/deep/er/a.txt')).mode & 0o777, 0o640);
});

test('F28: a copy that would pass its limit, or fill the disk, is not begun', async (t) => {
  const place = new Place(t);
  mkdirSync(join(place.from, 'uploads'));
  writeFileSync(join(place.from, 'uploads/a'), 'x'.repeat(10_000));
  const large = await place.copy([files], 9_999);
  assert.equal(large.answer.kind, 'too-large');
  // A file of holes: a petabyte in name.
  truncateSync(join(place.from, 'uploads/a'), 1e13);
  const full = await place.copy([files], 1e16);
  assert.equal(full.answer.kind, 'no-space');
  assert.ok(![large, full].some(({ to }) => existsSync(to)));
});

test('a state without a store yet is copied as nothing', async (t) => {
  const place = new Place(t);
  const { to, answer } = await place.copy([db, files]);
  assert.deepEqual(answer, { kind: 'copied', bytes: 0 });
  assert.deepEqual(readdirSync(to), ['data']);
});

test('no store, and nothing beside a database, is read through a link', async (t) => {
  const place = new Place(t);
  symlinkSync('data', join(place.from, 'uploads'));
  writeFileSync(join(place.from, 'secret'), 'secret');
  writeFileSync(place.file, 'SQLite format 3\0 and no database');
  symlinkSync('../secret', `${place.file}-wal`);
  for (const store of [files, { ...db, path: 'uploads/app.db' }, db]) {
    assert.match(JSON.stringify((await place.copy([store])).answer), /"failed".*(through a link|not a regular file)/);
  }
  assert.deepEqual(readdirSync(join((await place.copy([{ ...files, path: 'data' }])).to, 'data')), ['app.db']);
});

test('the copier reads with its user’s rights, and as root no hard link to another’s file', {
  skip: process.getuid?.() !== 0,
}, async (t) => {
  const place = new Place(t);
  const [stores, as] = [[{ ...files, path: 'data' }], { uid: 64_901, gid: 64_800, stateGid: null }];
  chmodSync(join(place.from, '..'), 0o777);
  assert.equal(statSync((await place.copy(stores, 1e9, { as })).to).uid, as.uid);
  writeFileSync(join(place.from, 'secret'), 'secret', { mode: 0o600 });
  linkSync(join(place.from, 'secret'), join(place.from, 'data/linked'));
  assert.match(JSON.stringify((await place.copy(stores, 1e9, { as })).answer), /"denied".*state\/data\/linked/);
  const asRoot = { as: 'root', owners: [as.uid] } as const;
  assert.match(JSON.stringify((await place.copy(stores, 1e9, asRoot)).answer), /linked has 2 links/);
  chownSync(join(place.from, 'secret'), as.uid, as.gid);
  assert.equal((await place.copy(stores, 1e9, asRoot)).answer.kind, 'copied');
  mkdirSync(join(place.from, 'data/closed'), { mode: 0o700 });
  assert.match(JSON.stringify((await place.copy(stores, 1e9, { as })).answer), /"denied".*state\/data\/closed/);
});

test('a copy that is to be kept has every link, and names what it lacks', async (t) => {
  const place = new Place(t);
  const all: StateStore = { id: 'all', kind: 'files', path: 'data' };
  new DatabaseSync(place.file).close();
  symlinkSync('/nowhere', join(place.from, 'data/absolute'));
  writeFileSync(Buffer.from(`${place.from}/data/caf\xe9`, 'latin1'), 'text');
  const { to, answer } = await place.copy([db, all], 1e9, { isKept: true });
  assert.match(JSON.stringify(answer), /"copied".*data\/caf. is left out/);
  assert.equal(readlinkSync(join(to, 'data/absolute')), '/nowhere');
  writeFileSync(place.file, 'no database, though it is declared as one');
  assert.match(
    JSON.stringify((await place.copy([db, all], 1e9, { isKept: true })).answer),
    /"failed".*app.db is damaged/,
  );
});
