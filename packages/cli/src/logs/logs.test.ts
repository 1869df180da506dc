import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logLines } from '@idunn/schemas';
import { run } from '../run.ts';
import { type CannedHandler, refuseWith, stage } from '../testing/stage.ts';

const ENTRIES = 'GET /v1/targets/ghostlight/logs/entries';
const AT = '2026-11-30T00:00:40.000Z';
const END = { schema: 'idunn.log-end/v1', target: 'ghostlight', activation: 'act-1' };
const entry = (line: string, more: object = {}): object => ({
  ...END,
  schema: 'idunn.log-line/v1',
  line,
  process: 'main',
  writtenAfter: AT,
  writtenBefore: AT,
  ...more,
});
const sends =
  (...entries: readonly object[]): CannedHandler =>
  (_request, response) =>
    void response.end(entries.map((one) => `${JSON.stringify(one)}\n`).join(''));

test('logs shows the last lines of all processes, and names those that are not the main one', async (t) => {
  const answer = sends(entry('one'), entry('two\r'), entry('three', { process: 'worker' }), END);
  const { environment, out } = await stage(t, { [`${ENTRIES}?lines=2`]: answer });
  assert.equal(await run(environment(['logs', 'ghostlight', '-n', '2'])), 0);
  assert.deepEqual(out.splice(0), ['two\n', 'worker | three\n']);
  assert.equal(await run(environment(['logs', 'ghostlight', '-n', '2', '--json'])), 0);
  assert.deepEqual(logLines.parse(JSON.parse(out.join(''))).lines, ['two\r', 'three']);
});

test('with --grep, -n counts the matches that were there, and -f prints every later one', async (t) => {
  const answer = sends(...['e1', 'e2', 'ok'].map((line) => entry(line)), END, entry('e3'), entry('ok'), entry('e4'));
  const { environment, out } = await stage(t, { [`${ENTRIES}?follow=true`]: answer });
  const words = ['logs', 'ghostlight', '-f', '-n', '1', '--grep', '^e\\d$'];
  assert.equal(await run(environment(words)), 0);
  assert.deepEqual(out.splice(0), ['e2\n', 'e3\n', 'e4\n']);
  assert.equal(await run(environment([...words, '--json'])), 0);
  assert.deepEqual(
    out.map((line): unknown => JSON.parse(line)),
    ['e2', 'e3', 'e4'].map((line) => entry(line)),
  );
});

test('--since counts back from now, marks launches, and says how many lines may be older', async (t) => {
  const rough = entry('maybe', { writtenAfter: '2026-11-29T00:00:00.000Z', activation: 'act-0' });
  const asked = `${ENTRIES}?since=2026-11-30T00%3A00%3A30.000Z`;
  const { environment, out, err } = await stage(t, { [asked]: sends(rough, entry('surely'), END) });
  assert.equal(await run(environment(['logs', 'ghostlight', '--since', '30s'])), 0);
  assert.deepEqual(out, ['maybe\n', 'surely\n']);
  assert.match(err.join(''), /^--- launch act-1\n1 of these lines may be older/);
});

test('a wrong pattern, time or name is a usage error, and nothing is asked', async (t) => {
  const { environment, asked } = await stage(t, {});
  for (const word of ['--grep=(', '--since=yesterday', '--process=../x']) {
    assert.equal(await run(environment(['logs', 'ghostlight', word])), 2, word);
  }
  assert.deepEqual(asked, []);
});

test('a log that the daemon breaks off ends with a failure that says so', async (t) => {
  const breaks: CannedHandler = (_request, response) =>
    response.write(`${JSON.stringify(END)}\n`, () => response.destroy());
  const { environment, err } = await stage(t, { [`${ENTRIES}?lines=100&follow=true`]: breaks });
  assert.equal(await run(environment(['logs', 'ghostlight', '-f'])), 1);
  assert.match(err.join(''), /daemon-unreachable.*broke off the log/);
});

test('a search asks the daemon for every kept start, and says where it stopped', async (t) => {
  const asked = `${ENTRIES}?since=1970-01-01T00%3A00%3A00.000Z&until=2026-11-30T00%3A00%3A30.000Z&text=Oops`;
  const { environment, out, err } = await stage(t, { [asked]: sends(entry('oops'), { ...END, stoppedAt: AT }) });
  assert.equal(await run(environment(['logs', 'ghostlight', '--search', 'Oops', '--until', '30s'])), 0);
  assert.deepEqual(out, ['oops\n']);
  assert.match(err.join(''), /Go on with --since 2026/);
});

test('a verb in place of the service is answered with what to type', async (t) => {
  const { environment, err } = await stage(t, {});
  assert.equal(await run(environment(['logs', 'tail', 'shop'])), 2);
  assert.match(err.join(''), /Did you mean idunn logs shop --follow\?/);
});

test('a container in place of the service is answered with the command for its project', async (t) => {
  const project = (target: string, name: string) => ({ target, project: { containers: [{ name, service: name }] } });
  const { environment, err } = await stage(t, {
    'GET /v1/targets/api/logs/entries?lines=100': refuseWith({ code: 'target-unknown', reason: 'no', remedy: 'Look.' }),
    'GET /v1/status': { targets: [project('blog', 'api'), project('wiki', 'db'), { target: 'plain' }] },
  });
  assert.equal(await run(environment(['logs', 'api'])), 3);
  assert.match(err.join(''), /Name its project first: idunn logs blog api\n/);
});
