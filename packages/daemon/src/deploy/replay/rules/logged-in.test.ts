import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReplayedPage } from '@idunn/authority';
import { loggedIn } from './logged-in.ts';
import type { CopyObservations, PageComparison } from './rule.ts';

const VISIT = { atMs: 1, client: '', method: 'GET', host: 'a', status: 200, bytes: 5_000, durationMs: 1 } as const;
const BASE = { fault: null, location: null, neededNetwork: false, tries: 10, output: [] } as const;
const SERVED: ReplayedPage = { ...BASE, status: 200, bytes: 5_000, withoutLogin: { status: 302, bytes: 0 } };
const PUBLIC: ReplayedPage = { ...SERVED, withoutLogin: { status: 200, bytes: 5_010 } };
const FAILED: ReplayedPage = { ...BASE, status: 500, fault: 'error' };
const TURNED_AWAY: ReplayedPage = { ...BASE, status: 401 };

const page = (path: string, candidate: ReplayedPage, live?: ReplayedPage): PageComparison => ({
  visit: { ...VISIT, path, login: { query: '?key=secret', headers: { cookie: 'a=secret' } } },
  candidate,
  live,
});
function judged(...pages: PageComparison[]) {
  const observed = { target: 'shop', pages, candidate: {} } as CopyObservations;
  const { findings, covered } = loggedIn.judge(observed);
  const said = findings.map(({ severity, text }) => `${severity}: ${text}`).join('\n');
  return { said, covered, asksLive: loggedIn.suspicion?.(observed) !== null };
}

test('pages that work need no live version, and only those that a stranger does not get count', () => {
  const result = judged(page('/inbox', SERVED), page('/inbox', SERVED), page('/', PUBLIC), page('/old', TURNED_AWAY));
  assert.deepEqual(result, { said: '', covered: 'tried 1 page behind a login', asksLive: false });
  assert.match(judged(page('/', PUBLIC)).covered ?? '', /^no login was at hand \(use the app before the next/);
});

test('an error stops only where the live version serves the page', () => {
  assert.match(judged(page('/inbox', FAILED, SERVED)).said, /^stop: .*behind the login.*: GET \/inbox answered 500\.$/);
  assert.match(judged(page('/inbox', { ...FAILED, status: 200 }, SERVED)).said, /^stop: .* showed an error page\.$/);
  for (const live of [FAILED, TURNED_AWAY]) assert.equal(judged(page('/inbox', FAILED, live)).said, '');
  assert.match(judged(page('/inbox', FAILED)).said, /^warning: .*was not compared/);
  const offline = { ...FAILED, neededNetwork: true, output: ['getaddrinfo ENOTFOUND'] };
  assert.match(judged(page('/inbox', offline, SERVED)).said, /^warning: .*no network/);
});

test('that everybody is logged out warns, unless the live version refuses those logins too', () => {
  const result = judged(page('/inbox', TURNED_AWAY, SERVED), page('/', PUBLIC));
  assert.match(result.said, /^warning: The new version logs everybody out: on a copy, GET \/inbox answered 401/);
  assert.ok(result.asksLive);
  const stale = judged(page('/inbox', TURNED_AWAY, TURNED_AWAY));
  assert.partialDeepStrictEqual(stale, { said: '' });
  assert.match(stale.covered ?? '', /no recent login worked on the copy/);
});

test('a page that shrank warns only if the live version’s is still large', () => {
  const empty = { ...SERVED, bytes: 2 };
  const result = judged(page('/api/items', empty, SERVED));
  assert.match(result.said, /^warning: .*GET \/api\/items from 5000 to 2 bytes\.$/);
  assert.ok(result.asksLive);
  assert.equal(judged(page('/api/items', empty, empty)).said, '');
  assert.equal(judged(page('/api/items', { ...SERVED, bytes: 1_500 }, SERVED)).said, '');
});

test('a login that was never tried is not called missing', () => {
  const { covered } = loggedIn.judge({ target: 'shop', pages: [], candidate: {}, hasLogins: true });
  assert.match(covered ?? '', /^nothing was tried behind a login, .* found no time$/);
});
