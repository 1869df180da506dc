import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SEARCHED_LINES_LIMIT, searchLog } from './search.ts';

const line = (atMs: number, text: string, status = 200) => ({ atMs, text, status });
type Line = ReturnType<typeof line>;
const LOG = [[line(1, 'Error a.c'), line(2, 'abc', 503), line(3, 'error', 500)], 'end', line(4, 'ERROR')] as const;

async function found(search: Parameters<typeof searchLog>[1], log: readonly (Line | readonly Line[] | 'end')[] = LOG) {
  const all = await Array.fromAsync(searchLog<Line>(ReadableStream.from(log), search, (one) => one));
  return all
    .flat()
    .map((one) => ('atMs' in one ? one.atMs : (one.stoppedAt ?? 'end')))
    .join(' ');
}

test('a search keeps the last matches, and filters what follows', async () => {
  assert.equal(await found({ lines: 1 }), '1 2 3 end 4');
  assert.equal(await found({ text: 'error' }), '1 3 end 4');
  assert.equal(await found({ text: 'a.c' }), '1 end');
  assert.equal(await found({ until: 2, lines: 1 }), '2 end');
  assert.equal(await found({ status: '5xx' }), '2 3 end');
  assert.equal(await found({ status: '503' }), '2 end');
});

test('a search that reaches its limit says where it stopped', async () => {
  const long = Array.from<Line>({ length: SEARCHED_LINES_LIMIT }).fill(line(0, 'fine'));
  assert.equal(await found({ text: 'error' }, [long, ...LOG]), '1970-01-01T00:00:00.000Z');
});

test('hidden health checks are counted, and take no line’s place', async () => {
  const check = { ...line(2, 'GET /'), isCheck: true };
  const log = ReadableStream.from([[line(1, 'started'), check, check], 'end'] as const);
  const all = await Array.fromAsync(searchLog<Line>(log, { hideChecks: true, lines: 1 }, (one) => one));
  assert.deepEqual(all, [[line(1, 'started')], { hiddenChecks: 2 }]);
});
