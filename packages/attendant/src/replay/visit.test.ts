import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { realMachine } from '@idunn/workload/attending';
import { askPage, type PageRequest } from './ask.ts';
import { visitPages } from './visit.ts';

type Reply = readonly [status: number, headers?: Record<string, string>, body?: string | Buffer];
const HTML = { 'content-type': 'text/html' };
const html = (body: string): Reply => [200, HTML, body];
const to = (location: string): Reply => [302, { location }];

/** Serves `reply`, or else 404. A pause only moves the program's clock. */
async function site(t: TestContext, reply: (request: IncomingMessage, nowMs: number) => Reply | undefined) {
  const asked: string[] = [];
  let nowMs = 0;
  const server = createServer((request, response) => {
    asked.push(request.url ?? '');
    const [status, headers, body] = reply(request, nowMs) ?? [404];
    response.writeHead(status, headers).end(body);
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const at = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const visit = (paths: string[], more: Partial<PageRequest> = {}, repeated: 'failing' | 'working' = 'failing') => {
    const common = { method: 'GET', timeoutMs: 600_000, follow: { skipped: ['/logout'], patienceMs: 0 }, ...more };
    const requests = paths.map((path) => ({ ...common, path, headers: { Host: 'shop.example', ...more.headers } }));
    return visitPages(requests, repeated, {
      ask: (request, _index, read) => askPage(request, at, realMachine, read),
      recover: async () => true,
      pause: async (ms) => void (nowMs += ms),
      nowMs: () => nowMs,
    });
  };
  return { asked, visit, nowMs: () => nowMs };
}

test('redirects are followed within the site, with its cookies, and at once', async (t) => {
  const replies: Record<string, Reply> = {
    '/a': to('https://shop.example/b'),
    '/b': to('install?next=a'),
    '/install?next=a': html('<p>Install'),
    '/away': to('https://sso.example/start?state=1'),
    '/loop': to('/loop'),
    '/bye': to('/logout'),
    '/cookie': [302, { location: '/cookie', 'set-cookie': 'seen=1; Path=/' }],
  };
  const { visit, asked, nowMs } = await site(t, ({ url = '', headers }) =>
    headers.cookie === 'seen=1' ? [204] : replies[url],
  );
  const pages = await visit(['/a', '/away', '/loop', '/bye', '/cookie', '/gone']);
  assert.partialDeepStrictEqual(
    pages.map(({ landing }) => landing),
    [
      { status: 200, to: '/install' },
      { status: 302, to: 'https://sso.example/start' },
      { loops: true },
      { status: 302, to: '/logout' },
      { status: 204 },
      { status: 404 },
    ],
  );
  assert.ok(!asked.includes('/logout'));
  assert.equal(nowMs(), 0);
});

test('one page at many paths has one digest, whatever its tokens', async (t) => {
  const { visit } = await site(t, ({ url = '' }) =>
    html(url === '/app' ? '<div></div><script></script>' : `<input value="${url}"><p>Install (${url.length} ms)`),
  );
  const [one, other, app] = (await visit(['/a', '/other', '/app'])).map(({ landing }) => landing);
  assert.deepEqual(one, other);
  assert.notEqual(one?.digest, app?.digest);
  assert.deepEqual([one?.isShell, app?.isShell], [undefined, true]);
});

test('assets are fetched once and without the stripped prefix, and a page in their place is missing', async (t) => {
  const page = html(`<script src=ok.js></script><script src=https://shop.example/app/fallback.js></script>
    <link rel=stylesheet href=/app/gone.css?v=1><script src=/outside.js></script><script src=locked.js></script>
    <script src=//cdn.example/app/a.js></script><script src=php></script>`);
  const replies: Record<string, Reply> = {
    '/': page,
    '/two': page,
    '/fallback.js': page,
    '/ok.js': [200],
    '/locked.js': [401],
    '/php': html('var a;'),
  };
  const { visit, asked } = await site(t, ({ url = '' }) => replies[url]);
  const [first, second] = await visit(['/', '/two'], { headers: { 'X-Forwarded-Prefix': '/app' } });
  assert.deepEqual(first?.assets, {
    present: { script: 3, style: 0 },
    missing: [
      { kind: 'script', path: '/app/fallback.js', status: 200 },
      { kind: 'style', path: '/app/gone.css', status: 404 },
    ],
  });
  assert.deepEqual(second?.assets, first?.assets);
  assert.deepEqual(asked, ['/', '/two', '/ok.js', '/fallback.js', '/gone.css?v=1', '/locked.js', '/php']);
});

test('a private page’s assets get its credentials, and no result has them', async (t) => {
  const body = gzipSync('<script src=/mine.js></script><script src=/s3cr3tt0ken/a.js?key=s3cr3tt0ken></script>');
  const { visit, asked } = await site(t, ({ url, headers }) => {
    if (url === '/mine.js' && headers.cookie) return [200];
    return url === '/home'
      ? [200, { ...HTML, 'content-encoding': 'gzip' }, body]
      : url === '/old'
        ? to('/x')
        : undefined;
  });
  const pages = await visit(['/home', '/old'], { isPrivate: true, headers: { cookie: 'sid=s3cr3tt0ken' } });
  assert.deepEqual(pages[0]?.assets?.missing, [{ kind: 'script', path: '/***/a.js', status: 404 }]);
  assert.doesNotMatch(JSON.stringify(pages), /s3cr3t|landing/);
  assert.ok(!asked.includes('/x'));
});

test('with patience, a program that is still starting gets time', async (t) => {
  const { visit, nowMs } = await site(t, ({ url }, atMs) => html(atMs < 5_000 ? '<p>Starting' : `<p>${url}`));
  const [one, other] = await visit(['/a', '/b'], { follow: { skipped: [], patienceMs: 15_000 } });
  assert.notEqual(one?.landing?.digest, other?.landing?.digest);
  assert.equal(nowMs(), 6_000);
});

test('the live version has served a page only if it does so each time', async (t) => {
  let count = 0;
  const { visit } = await site(t, () => (++count === 11 ? [404] : [200]));
  assert.equal((await visit(['/a'], {}, 'working'))[0]?.landing?.status, 404);
});
