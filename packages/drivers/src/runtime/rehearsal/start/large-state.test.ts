import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import type { RehearsalRequest } from '@idunn/authority';
import type { LaunchContract } from '@idunn/config';
import { findBubblewrap } from '@idunn/system';
import { codeOf } from '../../process/testing/bench.ts';
import { attended, http, RehearsalBench } from './testing/rehearsal-bench.ts';

const skip = (process.getuid?.() !== 0 || findBubblewrap() === null) && 'needs root and bubblewrap';
const IS_OVERLAY = 'test "$(stat -f -c %T .)" = overlayfs';

/** A state with 300 uploads, and a program that runs shell lines among them. It is healthy if they all succeed. */
function withUploads(t: TestContext) {
  const bench = new RehearsalBench(t);
  const uploads = join(bench.state.root, 'uploads');
  mkdirSync(join(uploads, 'old'), { recursive: true });
  for (let n = 0; n < 300; n++) writeFileSync(join(uploads, 'old', `${n}`), `upload ${n}`);
  const state = { ...bench.state, stores: [{ id: 'uploads', kind: 'files', path: 'uploads' }] } as const;
  const rehearse = async (lines: string, more: Partial<LaunchContract> = {}, asked: Partial<RehearsalRequest> = {}) => {
    const script = `#!/bin/sh -ex\ncd "$1"\n${lines}\ntouch done\nexec sleep 100\n`;
    writeFileSync(bench.file('lines.sh'), script, { mode: 0o755 });
    const program = { kind: 'artifact', artifact: 'app', path: 'lines.sh' } as const;
    const launch = await bench.program('silent', { program, args: [{ slot: 'state-path:uploads' }], ...more });
    const argv = [{ literal: '/usr/bin/test' }, { literal: '-e' }, { literal: join(uploads, 'done') }] as const;
    const outcome = await bench.rehearse(launch, attended({ kind: 'command', argv }), { state, ...asked });
    assert.deepEqual(await bench.leftovers(), []);
    return outcome;
  };
  const listing = (): string => execFileSync('find', [uploads, '-printf', '%p %s %U %m %C@\n'], { encoding: 'utf8' });
  return { bench, uploads, rehearse, listing };
}

const PASSED = { ok: true, value: 'passed' };

test('I7: a program changes and deletes uploads under an overlay, and the live ones stay', { skip }, async (t) => {
  const { uploads, rehearse, listing } = withUploads(t);
  symlinkSync(join(uploads, 'old/4'), join(uploads, 'link'));
  const before = listing();
  const lines = `${IS_OVERLAY}; grep -q 'upload 299' old/299; echo x >> old/1; rm old/2; chmod 0 old/3; echo x > link`;
  const rehearsal = { timeoutMs: 20_000, copyLimitBytes: 1 };
  assert.deepEqual(await rehearse(lines, {}, { rehearsal }), PASSED);
  assert.equal(listing(), before);
});

test('what a program deletes under an overlay is counted', { skip }, async (t) => {
  const { rehearse } = withUploads(t);
  async function countsAfter(lines: string): Promise<unknown> {
    const replay = { requests: [], repeated: 'failing', hidden: [], countsData: true } as const;
    const passed = await rehearse(`${IS_OVERLAY}; ${lines}`, {}, { replay });
    const [place] = (passed.ok && passed.value !== 'passed' && passed.value.inspection?.data?.places) || [];
    return [place?.before, place?.after].map((sizes) => sizes?.find(({ name }) => name === 'old')?.count);
  }
  assert.deepEqual(await countsAfter('rm old/1 old/2'), [300, 298]);
  assert.deepEqual(await countsAfter('rm -r old; mkdir old; touch old/new'), [300, 1]);
});

test('a database among the uploads is a snapshot, and the live log stays hidden', { skip }, async (t) => {
  const { uploads, rehearse } = withUploads(t);
  using live = new DatabaseSync(join(uploads, 'old/tenant'));
  live.exec("PRAGMA journal_mode = WAL; CREATE TABLE notes (text); INSERT INTO notes VALUES ('only in the log')");
  const log = readFileSync(join(uploads, 'old/tenant-wal'));
  const lines = `${IS_OVERLAY}; grep -q 'only in the log' old/tenant; test ! -e old/*-wal; echo x > old/tenant-wal`;
  assert.deepEqual(await rehearse(lines), PASSED);
  assert.deepEqual(readFileSync(join(uploads, 'old/tenant-wal')), log);
});

test('a program that fails on what only an overlay refuses is tried again on a copy', { skip }, async (t) => {
  const { uploads, rehearse } = withUploads(t);
  assert.deepEqual(await rehearse(`${process.execPath} -e "fs.renameSync('old', 'new')"; test -e new/7`), PASSED);
  assert.deepEqual(readdirSync(uploads), ['old']);
  assert.equal(codeOf(await rehearse(`if ${IS_OVERLAY}; then exit 1; fi`)), 'rehearsal-failed');
});

test('with its own users, a program writes the uploads whoever owns them', { skip }, async (t) => {
  const { bench, uploads, rehearse } = withUploads(t);
  mkdirSync(bench.options.roots.runtime, { mode: 0o711 });
  chmodSync(bench.root, 0o755);
  const [one, two] = [
    { name: 'one', uid: 64_901 },
    { name: 'two', uid: 64_902 },
  ];
  const identity = { users: [one, two], group: { name: 'one', gid: 64_800 } } as const;
  assert.deepEqual(await rehearse('echo x >> old/1', { identity }), PASSED);
  for (const { uid } of [one, two]) {
    execFileSync('chown', ['-R', `${uid}:64800`, bench.state.root]);
    assert.deepEqual(await rehearse(`${IS_OVERLAY}; echo x >> old/1; touch old/new`, { identity }), PASSED);
  }
  assert.equal(statSync(join(uploads, 'old/1')).size, 'upload 1'.length);
});

test('past the limit a program starts on the small tables, and the result says so', async (t) => {
  const bench = new RehearsalBench(t);
  using live = new DatabaseSync(join(bench.state.root, 'app.db'));
  live.exec(`CREATE TABLE starts (n); INSERT INTO starts VALUES (1), (1);
    CREATE TABLE photos (bytes); INSERT INTO photos VALUES (zeroblob(5000000))`);
  const rehearsal = { timeoutMs: 20_000, copyLimitBytes: 1e6 };
  const passed = await bench.rehearse(await bench.program('service'), http('/', 'starts 3'), { rehearsal });
  assert.match(JSON.stringify(passed), /^{"ok":true.*app\.db had its schema and small tables, but no rows of photos/);
  assert.partialDeepStrictEqual(passed, { value: { isPartial: true } });
});
