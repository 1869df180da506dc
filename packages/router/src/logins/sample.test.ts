import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AnswerHead } from '../http/answer-head.ts';
import type { RequestHead } from '../http/request-head.ts';
import { LOGIN_LIMITS } from './model.ts';
import { LoginSample } from './sample.ts';

const SESSION = 'session=0123456789abcdef0123';

interface Exchange {
  readonly method?: string;
  readonly address?: string;
  readonly sent?: readonly string[];
  readonly status?: number;
  readonly got?: readonly string[];
  readonly type?: string;
  readonly durationMs?: number;
  readonly hasGate?: boolean;
}

function route() {
  const time = { nowMs: 1_000_000 };
  const sample = new LoginSample({ wallMs: () => time.nowMs });
  const linesOf = (fields: readonly string[]): string => fields.map((field) => `${field}\r\n`).join('');
  function ask(asked: string, exchange: Exchange = {}): void {
    const {
      method = 'GET',
      address = '198.51.100.1',
      sent = [],
      status = 200,
      got = [],
      type = 'text/html',
    } = exchange;
    const { durationMs = 0, hasGate = false } = exchange;
    const head = { method, host: 'app.example', lines: linesOf(sent) } as RequestHead;
    const answer = { status, type, lines: linesOf(got) } as AnswerHead;
    if (!sample.admits(method, address, answer, time.nowMs)) return;
    sample.add(address, { head, asked, answer, bytes: 100, durationMs, website: undefined, hasGate });
  }
  const cookies = (): unknown[] => sample.read().map(({ credentials }) => credentials['cookie']);
  const paths = (): string[] => sample.read().flatMap(({ pages }) => pages.map(({ path, query }) => path + query));
  return { time, sample, ask, cookies, paths };
}
const user = { sent: [`Cookie: ${SESSION}`] };

test('only the latest served GET of each pattern is kept, with its query', () => {
  const { ask, paths } = route();
  for (const path of ['/issues/1', '/issues/2?tab=files', '/api/v1/me', '/app.js']) ask(path, user);
  ask('/issues/3', { ...user, status: 304 });
  ask('/missing', { ...user, status: 404 });
  ask('/comment', { ...user, method: 'POST' });
  ask('/avatar', { ...user, type: 'image/png' });
  ask('/public');
  assert.deepEqual(paths(), ['/issues/2?tab=files', '/api/v1/me']);
  ask('/issues/2', { ...user, status: 302, got: ['Location: /login'] });
  assert.deepEqual(paths(), ['/api/v1/me']);
});

test('a client keeps its newest cookies, also against a slow request with the old ones', () => {
  const { ask, cookies, time } = route();
  ask('/a', { sent: [`Cookie: ${SESSION}; flash=1`] });
  ask('/b', { ...user, got: ['Set-Cookie: session=fedcba9876543210fedc; Path=/', 'set-cookie: flash=; Max-Age=0'] });
  time.nowMs += 10;
  ask('/slow', { ...user, durationMs: 500, address: '198.51.100.2' });
  assert.deepEqual(cookies(), ['session=fedcba9876543210fedc']);
  const logout = ['Set-Cookie: session=deleted; Expires=Thu, 01 Jan 1970 00:00:01 GMT'];
  ask('/logout', { sent: ['Cookie: session=fedcba9876543210fedc'], status: 302, got: logout });
  assert.deepEqual(cookies(), []);
});

test('a stranger at the same address, who shares only a setting, is another client', () => {
  const { ask, cookies } = route();
  ask('/a', { sent: [`Cookie: ${SESSION}; zone=America%2FLos_Angeles`] });
  ask('/a', { sent: ['Cookie: session=other; zone=America%2FLos_Angeles'] });
  assert.ok(cookies().includes(`${SESSION}; zone=America%2FLos_Angeles`));
});

test('tokens count and are renewed; S1: passwords and Idunn’s own cookies are never kept', () => {
  const { ask, sample } = route();
  ask('/api/a', { sent: ['Authorization: Bearer first', 'Cookie: __Host-idunn-session=own; idunn-session-81=own'] });
  ask('/api/b', { sent: ['Authorization: Bearer second', 'Referer: https://app.example/reset?key=own'] });
  ask('/api/c', { sent: ['X-Api-Key: key', 'X-CSRF-Token: form', 'If-None-Match: own'] });
  ask('/gated', { sent: ['Authorization: Basic own', `Cookie: ${SESSION}`], hasGate: true });
  ask('/own', { sent: ['Authorization: Basic own', `Cookie: ${SESSION}`] });
  assert.deepEqual(
    sample.read().map(({ credentials, pages }) => [credentials, pages.length]),
    [
      [{ authorization: 'Bearer second' }, 2],
      [{ 'x-api-key': 'key' }, 1],
      [{ cookie: SESSION }, 1],
    ],
  );
  assert.doesNotMatch(JSON.stringify(sample.read()), /own/);
});

test('a flood of strangers and crawlers neither hides a login nor crowds the user out', () => {
  const { ask, cookies, paths, time } = route();
  const flood = (stepMs: number): void => {
    for (let one = 0; one < 2_000; one++) {
      time.nowMs += stepMs;
      const stranger = { address: `203.0.113.${one % 250}`, sent: [`Cookie: visitor=${one}`] };
      ask(`/page-${String.fromCodePoint(97 + (one % 26))}`, stranger);
    }
  };
  flood(0);
  ask('/login', { method: 'POST', status: 303, got: [`Set-Cookie: ${SESSION}`] });
  ask('/inbox', user);
  flood(LOGIN_LIMITS.idleMs);
  assert.deepEqual([cookies().length, cookies()[0], paths()[0]], [3, SESSION, '/inbox']);
});

test('a user who logged in earlier is known by a page that turns strangers away', () => {
  const { ask, cookies } = route();
  for (const one of [1, 2, 3]) ask('/blog', { address: `203.0.113.${one}`, sent: [`Cookie: visitor=${one}`] });
  ask('/inbox', { address: '203.0.113.9', status: 401 });
  ask('/inbox', user);
  assert.equal(cookies()[0], SESSION);
});

test('the sample stays within its size, and forgets a client after a week', () => {
  const { ask, sample, time } = route();
  for (let one = 0; one < 600; one++) {
    time.nowMs += 100;
    const name = String(one).replace(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)));
    ask(`/${name}?${'q'.repeat(8_000)}`, { sent: [`Cookie: client=${one % 3}${'.'.repeat(30_000)}`] });
  }
  const { length } = JSON.stringify(sample.read());
  assert.ok(length > LOGIN_LIMITS.bytes / 2 && length <= LOGIN_LIMITS.bytes, String(length));
  time.nowMs += LOGIN_LIMITS.ageMs;
  assert.deepEqual(sample.read(), []);
});
