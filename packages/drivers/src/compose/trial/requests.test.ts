import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replayInTurns } from './requests.ts';

const PAGE = { fault: null, location: null, neededNetwork: false, tries: 1, output: [] };
const request = (status: number, website?: string) =>
  ({ method: 'GET', path: `/${status}`, headers: {}, timeoutMs: 1, ...(website && { website }) }) as const;

test('each website gets its own requests and its share of the time, and the answers keep their order', async () => {
  let nowMs = 0;
  const turns: unknown[] = [];
  const visitor: Parameters<typeof replayInTurns>[1] = {
    async replay(website, { requests, turn }) {
      turns.push([website, turn.spentMs, turn.websites]);
      nowMs += 100;
      if (website === 'admin') return null;
      const pages = requests.map(({ path }) => ({ ...PAGE, status: Number(path.slice(1)) }));
      return { pages, tries: requests.map((_, index) => ({ index, atMs: nowMs })) };
    },
  };
  const requests = [request(200), request(201, 'admin'), request(202, 'api'), request(203)];
  const replayed = await replayInTurns(
    { clock: { monotonicMs: () => nowMs } },
    visitor,
    { requests, repeated: 'failing' },
    [],
  );
  assert.deepEqual(turns, [
    [undefined, 0, 3],
    ['admin', 100, 2],
    ['api', 200, 1],
  ]);
  assert.deepEqual(
    replayed?.pages.map(({ status, tries }) => `${status} ${tries}`),
    ['200 1', 'null 0', '202 1', '203 1'],
  );
  assert.deepEqual(
    replayed?.tries.map(({ index }) => index),
    [0, 3, 2],
  );
});
