import assert from 'node:assert/strict';
import { rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { contractOf } from '@idunn/router/testing';
import { value } from './lib/rig.ts';
import { ask, NEVER, siteRig } from './lib/sites.ts';

const { directory, plan, deploy, daemon, get } = await siteRig({ after }, await contractOf());
const said = async (path: string, headers?: Record<string, string>): Promise<string> => {
  const { status, body } = await get(path, headers);
  return `${status} ${body}`;
};

test('types, caching, HEAD, and methods', async () => {
  await deploy({ 'index.html': 'home', 'assets/app-BxK3a_9z.js': 'app', 'a b/é%.wasm': 'w', empty: '' });
  const kinds = async (path: string) => {
    const { status, headers } = await get(path);
    return [status, headers['content-type'], headers['cache-control']];
  };
  assert.deepEqual(await kinds('/?q=1'), [200, 'text/html; charset=utf-8', 'no-cache']);
  const forEver = 'public, max-age=31536000, immutable';
  assert.deepEqual(await kinds('/assets/app-BxK3a_9z.js'), [200, 'text/javascript; charset=utf-8', forEver]);
  assert.deepEqual(await kinds('/a%20b/%C3%A9%25.wasm'), [200, 'application/wasm', 'no-cache']);
  assert.deepEqual(await kinds('/empty'), [200, 'application/octet-stream', 'no-cache']);
  assert.deepEqual(await kinds('/assets/app-Cy4Lb_0a.js'), [404, 'text/plain; charset=utf-8', 'no-cache']);
  const head = await get('/', {}, 'HEAD');
  assert.deepEqual([head.status, head.headers['content-length'], head.body], [200, '4', '']);
  const posted = await get('/', {}, 'POST');
  assert.deepEqual([posted.status, posted.headers.allow], [405, 'GET, HEAD']);
});

test('an ETag follows the content, so no validator or range joins two releases', async () => {
  await deploy({ same: 'same', other: '0123456789' });
  const [{ etag: same = '' }, { etag: old = '' }] = [(await get('/same')).headers, (await get('/other')).headers];
  assert.equal(await said('/other', { range: 'bytes=2-4', 'if-range': old }), '206 234');
  assert.equal(await said('/other', { range: 'bytes=-2' }), '206 89');
  const beyond = await get('/other', { range: 'bytes=10-' });
  assert.deepEqual([beyond.status, beyond.headers['content-range']], [416, 'bytes */10']);
  await deploy({ same: 'same', other: 'abcdefghij' });
  assert.equal(await said('/same', { 'if-none-match': same }), '304 ');
  const future = 'Fri, 01 Jan 2100 00:00:00 GMT';
  for (const headers of [
    { 'if-none-match': old },
    { 'if-modified-since': future },
    { range: 'bytes=2-4', 'if-range': old },
    { range: 'bytes=2-4', 'if-range': future },
  ]) {
    assert.equal(await said('/other', headers), '200 abcdefghij', JSON.stringify(headers));
  }
  assert.equal((await get('/other', { 'if-match': old })).status, 412);
});

test('a precompressed copy is sent to whoever accepts it, under an ETag of its own', async () => {
  await deploy({ 'a.css': 'plain', 'a.css.gz': 'gzipped', 'a.css.br': 'brotli' });
  const tags = new Set();
  for (const [offer, encoding, body] of [
    ['gzip, deflate, br', 'br', 'brotli'],
    ['br;q=0, GZIP; q=0.5', 'gzip', 'gzipped'],
    ['zstd', undefined, 'plain'],
  ] as const) {
    const { headers, body: sent } = await get('/a.css', { 'accept-encoding': offer });
    assert.deepEqual(
      [sent, headers['content-encoding'], headers['content-type'], headers.vary],
      [body, encoding, 'text/css; charset=utf-8', 'Accept-Encoding'],
    );
    tags.add(headers.etag);
  }
  assert.equal(tags.size, 3);
});

test('directories, pages without their ending, and the site’s own 404 page', async () => {
  await deploy({ 'docs/index.html': 'docs', 'about.html': 'about', 'bare/a.txt': 'a', '404.html': 'lost' });
  assert.equal(await said('/docs/'), '200 docs');
  assert.equal(await said('/about'), '200 about');
  const moved = await get('/docs?a=b');
  assert.deepEqual([moved.status, moved.headers.location], [301, './docs/?a=b']);
  for (const path of ['/bare', '/bare/', '/', '/about.html/', `/${'x'.repeat(5_000)}`]) {
    assert.equal(await said(path, { range: 'bytes=0-0', 'if-none-match': '*' }), '404 lost', path);
  }
});

test('only sealed files are served, and no dotfile', async () => {
  writeFileSync(join(directory, 'outside'), 'private');
  await deploy({
    '.env': 'private',
    '.git/config': 'private',
    '.well-known/security.txt': 'public',
    'v2/page.html': 'page',
    latest: { link: 'v2' },
    exchanged: 'sealed',
  });
  const tree = join(plan.site.currentLink, 'site');
  writeFileSync(join(tree, 'added'), 'private');
  rmSync(join(tree, 'exchanged'));
  symlinkSync(join(directory, 'outside'), join(tree, 'exchanged'));
  symlinkSync(directory, join(tree, 'up'));
  assert.equal(await said('/.well-known/security.txt'), '200 public');
  assert.equal(await said('/latest/page.html'), '200 page');
  // Straight to the server: a proxy may refuse or mend these paths first.
  const { port } = value(await daemon().server.ask('serve', { target: plan.target, link: plan.site.currentLink }));
  for (const path of ['/.env', '/%2eenv', '/.git/config', '/added', '/exchanged', '/up/outside', '/.idunn-flip.json']) {
    assert.equal((await ask(port, path)).status, 404, path);
  }
  for (const path of ['/../../../../outside', '/v2/%2e%2e/.env', '/v2%2f..%2f.env', '/..%5c', '/a%00', '/%zz']) {
    assert.equal((await ask(port, path)).status, 400, path);
  }
});

test('the fallback answers navigations, and never a missing asset', async () => {
  await deploy({ 'app.html': 'app' }, { artifact: 'renamed', fallback: 'app.html' });
  const browser = { accept: 'text/html,*/*;q=0.8', 'sec-fetch-mode': 'navigate' };
  for (const path of ['/', '/users/7', '/a@example.in', '/packages/chart.js', '/team%2Ftools', '/files/.bashrc']) {
    assert.equal(await said(path, browser), '200 app', path);
    assert.equal(await said(path, { accept: browser.accept }), '200 app', `${path} without HTTPS`);
  }
  assert.equal((await get('/.well-known/change-password', browser)).status, 404);
  assert.equal(await said('/users/7'), '200 app');
  for (const path of ['/assets/gone.js', '/logo.png', '/robots.txt', '/a.js.map', '/.well-known/x', '/.env']) {
    assert.equal((await get(path)).status, 404, path);
    assert.equal((await get(path, { accept: '*/*', 'sec-fetch-mode': 'no-cors' })).status, 404, path);
  }
  assert.equal((await get('/api/users', { accept: '*/*', 'sec-fetch-mode': 'cors' })).status, 404);
  assert.equal((await get('/avatar', { accept: 'image/webp,*/*;q=0.8' })).status, 404);
});

test('only a name that carries the hash of its content is cached for ever', async () => {
  const isForEver = async (path: string) => /immutable/.test((await get(`/${path}`)).headers['cache-control'] ?? '');
  // Vite, webpack, Expo and Hugo give these names to the content "picture".
  const hashed = [
    'assets/a-CN-5xXhD.png',
    'ff46bae2a6993257290f.png',
    'a.5456fc54c74a297ce994998c2873b370.ttf',
    'a.2cea274d0bedc39ec4ab6ba9e59ec889e3ed6fb56a1cf088a64d9b383378dc97.svg',
  ];
  const byHand = ['assets/case-iPhone15.png', 'assets/user-BxK3a_9z.png', 'avatar-3f2a1b9c.jpg'];
  const files = Object.fromEntries([...hashed, ...byHand].map((path) => [path, 'picture']));
  const script = 'assets/app-BxK3a_9z.js';
  for (const [content, expected] of [
    ['first', [...hashed, script]],
    ['second', hashed],
    ['second', hashed],
  ] as const) {
    await deploy({ ...files, [script]: content }, { keepAssetsMs: 1 });
    for (const path of [...hashed, ...byHand, script]) {
      assert.equal(await isForEver(path), expected.includes(path), `${path} beside the ${content} script`);
    }
  }
});

test('well-known files have their types, and the recipe sets types and headers', async () => {
  const headers = [
    { path: '/*', values: { 'X-Frame-Options': 'DENY', Vary: 'Origin', 'Cache-Control': 'max-age=60' } },
    { path: '/feeds/*.xml', values: { 'content-type': 'application/atom+xml', 'x-frame-options': 'SAMEORIGIN' } },
  ];
  const apple = '.well-known/apple-app-site-association';
  await deploy(
    { [apple]: '{}', 'feeds/a/b.xml': '', 'feeds/a-xml': '', 'app.html': '' },
    { headers, fallback: 'app.html' },
  );
  const seen = async (path: string) => {
    const answer = await get(path, { 'sec-fetch-mode': 'navigate' });
    return ['content-type', 'x-frame-options', 'cache-control', 'vary'].map((name) => answer.headers[name]).join('|');
  };
  assert.equal(await seen(`/${apple}`), 'application/json|DENY|max-age=60|Origin');
  assert.equal(await seen('/feeds/a/b.xml'), 'application/atom+xml|SAMEORIGIN|max-age=60|Origin');
  assert.equal(await seen('/feeds/a-xml'), 'application/octet-stream|DENY|max-age=60|Origin');
  assert.equal(await seen('/feeds/gone.xml'), 'text/html; charset=utf-8|DENY|no-cache|Origin, Accept, Sec-Fetch-Mode');
});

test('a sealed file is served or named in a warning', async () => {
  const served = { 'assets/node_modules/.pnpm/icons/a.ttf': 'a', '.vite/manifest.json': 'a', '.well-known/a': 'a' };
  const others = { '.env': '', 'a/.cache/b': '', 'a/.cache/c': '', '.gitignore': '', 'a\\b': '' };
  const headers = [{ path: '/about', values: { A: 'b' } }];
  const release = await deploy({ ...served, ...others }, { dotfiles: ['.vite'], headers });
  for (const path of Object.keys(served)) assert.equal(await said(`/${path}`), '200 a', path);
  const { warnings = [] } = value(await daemon().driver.check(release, NEVER));
  assert.deepEqual(
    warnings.map((warning) => /: (.*?)\. /.exec(warning)?.[1]),
    ['.env, a/.cache/', 'a\\b', '/about'],
  );
});

test('the carried file is served at its name, before a sealed one', async () => {
  const carry = { source: join(directory, 'site.json'), destination: 'config.json' };
  writeFileSync(carry.source, '{"a":1}');
  await deploy({ 'config.json': '{}', 'config.json.gz': 'stale' }, { carry });
  const { body, headers } = await get('/config.json', { 'accept-encoding': 'gzip' });
  assert.equal(body, '{"a":1}');
  writeFileSync(carry.source, '{"a":2}');
  assert.equal(await said('/config.json'), '200 {"a":1}');
  await deploy({ 'config.json': '{}' }, { carry });
  assert.equal(await said('/config.json', { 'if-none-match': headers.etag ?? '' }), '200 {"a":2}');
});

test('hashed assets of earlier releases are found for their time, and nothing else of them', async () => {
  await deploy({ 'assets/a-1aB2cD3e.js': 'first', 'assets/a-1aB2cD3e.js.br': 'brotli', 'old.html': 'old' });
  await deploy({ 'assets/a-9zY8xW7v.js': 'second' });
  await deploy({ 'index.html': 'third' });
  assert.equal(await said('/assets/a-1aB2cD3e.js'), '200 first');
  assert.equal(await said('/assets/a-1aB2cD3e.js', { 'accept-encoding': 'br' }), '200 brotli');
  assert.equal(await said('/assets/a-9zY8xW7v.js'), '200 second');
  assert.equal((await get('/old.html')).status, 404);
  await deploy({ 'index.html': 'fourth' }, { keepAssetsMs: 1 });
  assert.equal((await get('/assets/a-9zY8xW7v.js')).status, 404);
});

test('a link that names no release serves nothing', async () => {
  await deploy({ 'index.html': 'home' });
  rmSync(plan.site.currentLink);
  symlinkSync(directory, plan.site.currentLink);
  assert.equal((await get('/outside')).status, 503);
  assert.equal((await daemon().driver.served(plan)).kind, 'absent');
});
