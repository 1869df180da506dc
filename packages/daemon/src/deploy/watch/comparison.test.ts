import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorComparison } from './comparison.ts';
import { countPages, type LoggedRequest } from './pages.ts';

const visits = (times: number, path: string, status: number, more = {}): LoggedRequest[] =>
  Array.from({ length: times }, (_, at) => ({
    atMs: 0,
    client: `10.0.0.${at % 7}`,
    method: 'GET',
    host: 'shop',
    bytes: 0,
    durationMs: 5,
    status,
    path: path.replace('N', `${at}`),
    ...more,
  }));

function judged(before: LoggedRequest[][], after: LoggedRequest[][]) {
  const comparison = new ErrorComparison(countPages(before.flat()));
  for (const request of after.flat()) comparison.add(request);
  return comparison.judge();
}

test('a rare page that broke is found among many good requests, and named without its ids', () => {
  const before = [visits(5_000, '/', 200), visits(20, '/orders/N', 200)];
  assert.deepEqual(judged(before, [visits(1_000, '/', 200), visits(7, '/orders/N', 500)]), {
    kind: 'rise',
    says: '7 of 7 requests for GET /orders/* failed, and 0 of 20 before the deployment',
    group: 'GET /orders/*',
    errors: 7,
    isOneClient: false,
  });
});

test('a small app is judged, and so are pages with names of their own and pages that hang', () => {
  assert.equal(judged([visits(12, '/', 200)], [visits(5, '/', 502)]).kind, 'rise');
  const posts = (status: number) => [visits(900, '/', 200), visits(20, '/posts/titleNx', status)];
  assert.match(judged(posts(200), posts(500)).says, /GET \/posts\/… failed/);
  const left = (durationMs: number) => judged([visits(30, '/', 200)], [visits(9, '/', 499, { durationMs })]).kind;
  assert.deepEqual([left(30_000), left(200)], ['rise', 'too-few']);
});

test('too little traffic is never a pass', () => {
  assert.equal(judged([visits(50, '/', 200)], [visits(9, '/', 200), visits(99, '/x', 404)]).kind, 'too-few');
  assert.equal(judged([visits(3, '/', 200), visits(2, '/', 500)], [visits(10, '/', 500)]).kind, 'too-few');
  assert.match(new ErrorComparison(countPages(visits(4, '/', 200))).whyNoBasis ?? '', /too few requests/);
});

test('more visits to a page that was broken before are no rise', () => {
  const before = [visits(500, '/', 200), visits(2, '/report', 500)];
  assert.equal(judged(before, [visits(50, '/', 200), visits(200, '/report', 500)]).kind, 'no-rise');
});

test('more visits to a page that failed at times before are no rise', () => {
  const before = [visits(2_000, '/', 200), visits(14, '/search', 200), visits(6, '/search', 500)];
  const after = [visits(50, '/', 200), visits(140, '/search', 200), visits(60, '/search', 500)];
  assert.equal(judged(before, after).kind, 'no-rise');
});

test('one client stays one client beside the stray errors of others', () => {
  const after = [visits(100, '/', 200), visits(400, '/', 500, { client: 'scanner' }), visits(3, '/', 500)];
  const found = judged([visits(1_000, '/', 200)], after);
  assert.equal(found.kind === 'rise' && found.isOneClient, true);
});

test('three errors of three clients are not one client’s', () => {
  const found = judged([visits(50, '/', 200)], [visits(3, '/', 500)]);
  assert.equal(found.kind === 'rise' && found.isOneClient, false);
});

test('pages that fail at random seldom look like a rise, at any moment of a watch', () => {
  let seed = 1;
  const random = () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
  let rises = 0;
  for (let round = 0; round < 300; round++) {
    const rate = [0.02, 0.1, 0.3, 0.5][round % 4] ?? 0;
    const draw = () => (random() < 0.3 ? visits(1, '/flaky', random() < rate ? 500 : 200) : visits(1, '/', 200));
    const comparison = new ErrorComparison(countPages(Array.from({ length: 20 + round }, draw).flat()));
    const isRise = () => {
      for (const request of draw()) comparison.add(request);
      return comparison.judge().kind === 'rise';
    };
    if (Array.from({ length: 200 }).some(isRise)) rises += 1;
  }
  // The watch asks for two rises in a row.
  assert.ok(rises <= 6, `${rises} of 300`);
});

test('a report shows no short token', () => {
  for (const [path, page] of Object.entries({ '/s/x7f3': '/s/***', '/a8Kx2/edit': '/***/edit' })) {
    const { says } = judged([visits(20, path, 200)], [visits(7, path, 500)]);
    assert.equal(says, `7 of 7 requests for GET ${page} failed, and 0 of 20 before the deployment`);
  }
});

test('each website is judged by itself, also where a busy one has the same pages', () => {
  const api = { website: 'api' };
  const before = [visits(950, '/', 200), visits(50, '/', 200, api)];
  assert.partialDeepStrictEqual(judged(before, [visits(950, '/', 200), visits(5, '/', 500, api)]), {
    kind: 'rise',
    says: '5 of 5 requests for GET / on the website api failed, and 0 of 50 before the deployment',
  });
  assert.deepEqual(judged(before, [visits(95, '/', 200), visits(5, '/', 200, api)]), {
    kind: 'no-rise',
    says: '0 of 100 requests failed, and 0 of 1000 before the deployment',
  });
  assert.equal(judged(before, [visits(950, '/', 200), visits(2, '/', 500, api)]).kind, 'too-few');
});

test('a website that had no requests before is compared with the others', () => {
  const after = [visits(950, '/', 200), visits(7, '/pageNx', 500, { website: 'api' })];
  assert.match(judged([visits(950, '/', 200)], after).says, /^7 of 7 requests on the website api failed/);
});
