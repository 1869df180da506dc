import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { refusal } from '@idunn/kernel';
import { redactorOf } from '../activations/log-file.ts';
import { FAILURE_LOG_BYTES, isFailureLog, KEPT_FAILURE_LOGS, wholeLog, withKeptLog } from './failure-log.ts';
import { logReader } from './log-reader.ts';

async function folder(t: TestContext): Promise<string> {
  const made = await mkdtemp(join(tmpdir(), 'idunn failure-'));
  t.after(() => rm(made, { recursive: true }));
  return made;
}

const lines = (count: number): string[] => Array.from({ length: count }, (_, index) => `line ${index}`);
const failed = (all: readonly string[]) =>
  refusal('step-failed', 'It failed.', {
    remedy: 'Mend it.',
    detail: { lastLines: all.slice(-20), log: 'in the stage' },
  });
const keep = (logs: string, all: readonly string[]) =>
  withKeptLog(failed(all), { logs, target: 'shop', part: 'build', text: all.join('\n') });

test('the whole log has its rotated files in order, and no secret', async (t) => {
  const log = join(await folder(t), 'program.log');
  await writeFile(`${log}.2`, 'größe\n');
  await writeFile(`${log}.1`, 'the key is swordfish-1');
  await writeFile(log, '234\nend\n');
  const redactor = redactorOf([{ name: 'key', bytes: Buffer.from('swordfish-1234') }]);
  assert.equal(await wholeLog(log, redactor), 'größe\nthe key is [secret key]\nend\n');
});

test('of a flood, whole lines of both ends are kept', async (t) => {
  const log = join(await folder(t), 'program.log');
  const line = `${'x'.repeat(999)}\n`;
  await writeFile(log, `the cause\n${line.repeat(6_000)}the end\n`);
  const text = await wholeLog(log);
  assert.ok(text.length < FAILURE_LOG_BYTES + 100);
  assert.match(text.replaceAll(line, ''), /^the cause\nidunn: \d+000 bytes are left out here\nthe end\n$/);
});

test('a refusal gets the first lines that it does not show already, and the command for the rest', async (t) => {
  const logs = await folder(t);
  const { remedy, detail } = await keep(logs, lines(100));
  const { firstLines, log } = detail as { firstLines: string[]; log: string };
  assert.deepEqual(firstLines, lines(10));
  assert.equal(remedy, 'Mend it. The whole output: idunn logs shop --process build');
  assert.equal(await readFile(log, 'utf8'), `${lines(100).join('\n')}\n`);
  assert.partialDeepStrictEqual((await keep(logs, lines(22))).detail, { firstLines: lines(2) });
  assert.equal(Object.hasOwn(Object((await keep(logs, lines(20))).detail), 'firstLines'), false);
  const listed = await logReader(logs, { logTail: async () => [], redact: async (_, text) => text }).list('shop');
  assert.deepEqual(listed.map(isFailureLog), [true, true, true]);
});

test('only the newest failures are kept, and other logs stay', async (t) => {
  const logs = await folder(t);
  await keep(logs, ['first']);
  await writeFile(join(logs, 'shop', 'act-1@build.log'), '');
  for (let round = 0; round < KEPT_FAILURE_LOGS + 2; round++) await keep(logs, ['again']);
  const names = await readdir(join(logs, 'shop'));
  assert.deepEqual([names.length, names.includes('act-1@build.log')], [KEPT_FAILURE_LOGS + 1, true]);
});

test('a log that cannot be kept is not promised', async (t) => {
  const logs = join(await folder(t), 'a file');
  await writeFile(logs, '');
  assert.partialDeepStrictEqual(await keep(logs, lines(30)), { remedy: 'Mend it.', detail: { firstLines: lines(10) } });
});
