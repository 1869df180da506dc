import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ACCESS_LIMITS, AccessLog } from './access-log.ts';
import { accessFiles, parseAccessLine } from './format.ts';

const NOW = 1_800_000_000_000;
const lineOf = (path: string): string => `${NOW}\t::1\tGET\tx\t${path}\t200\t5\t1500\n`;

async function logOf(t: TestContext, limits: Partial<typeof ACCESS_LIMITS>) {
  const work = await mkdtemp(join(tmpdir(), 'access log-'));
  t.after(() => rm(work, { recursive: true }));
  const directory = join(work, 'access');
  const events: string[] = [];
  const log = new AccessLog({
    directory,
    clock: { wallMs: () => NOW },
    timers: { after: () => () => {} },
    log: { write: (event) => void events.push(event) },
    limits: { ...ACCESS_LIMITS, ...limits },
  });
  const [current, earlier] = accessFiles(directory, 'web');
  return { log, directory, events, current, earlier };
}

test('a full file replaces the one before it, so only two are kept', async (t) => {
  const { log, current, earlier } = await logOf(t, { fileBytes: 2 * lineOf('/1').length });
  for (const path of ['/1', '/2', '/3', '/4', '/5']) {
    log.add('web', lineOf(path));
    await log.flush();
  }
  assert.equal(await readFile(earlier, 'utf8'), lineOf('/3') + lineOf('/4'));
  assert.equal(await readFile(current, 'utf8'), lineOf('/5'));
});

test('lines that the disk does not take in time are dropped, and counted', async (t) => {
  const { log, current } = await logOf(t, { batchBytes: 1, waitingBytes: 1 });
  for (const path of ['/1', '/2', '/3', '/4']) log.add('web', lineOf(path));
  await log.flush();
  assert.equal(await readFile(current, 'utf8'), `${lineOf('/1')}${lineOf('/2')}${NOW}\tdropped 2\n`);
});

test('a disk that refuses is reported once, and the gap is entered when it works again', async (t) => {
  const { log, directory, events, current } = await logOf(t, {});
  await writeFile(directory, '');
  for (const path of ['/1', '/2']) {
    log.add('web', lineOf(path));
    await log.flush();
  }
  await rm(directory);
  await log.flush();
  assert.deepEqual(events, ['access-log-not-written']);
  assert.deepEqual(parseAccessLine((await readFile(current, 'utf8')).trimEnd()), { atMs: NOW, dropped: 2 });
});

test('a line that was cut is not read as a request', () => {
  assert.equal(parseAccessLine(lineOf('/1').slice(0, 22) + lineOf('/2').trimEnd()), null);
});
