import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readHtml } from './html.ts';

const PAGE = new URL('https://shop.example/docs/start');
const assetsOf = (html: string): string[] =>
  readHtml(html, PAGE).assets.map(({ kind, url }) => `${kind} ${url.href.replace(PAGE.origin, '')}`);

test('links are resolved as in a browser', () => {
  const html = `<!doctype html><SCRIPT data-x="a>b" SRC=app.js></SCRIPT><script type=module src='../m.js?a=1&amp;b'>
    </script><link href="&#x2F;s.css" rel="preload stylesheet"/><link rel=modulepreload href=//cdn.example/c.js>`;
  assert.deepEqual(assetsOf(html), [
    'script /docs/app.js',
    'script /m.js?a=1&b',
    'style /s.css',
    'script https://cdn.example/c.js',
  ]);
  assert.deepEqual(assetsOf('<base href="/app/"><base href="/no/"><script src="a.js"></script>'), ['script /app/a.js']);
});

test('what a browser does not load is no asset', () => {
  const html = `<!--[if IE]><script src=ie.js></script><![endif]--><script nomodule src=old.js></script>
    <script>document.write('<link rel=stylesheet href=written.css>')</script><script data-src=lazy.js></script>
    <script type="text/plain" src=consent.js></script><noscript><link rel=stylesheet href=no.css></noscript>
    <textarea><script src=sample.js></script></textarea><link rel="alternate stylesheet" href=dark.css>
    <link rel=icon href=a.ico><script src=""></script><a title="<script src=quoted.js>">`;
  assert.deepEqual(assetsOf(html), []);
});

test('the text has no markup, also in a page that was cut short', () => {
  const page = readHtml('<title> Shop </title><style>p {}</style><p>1 < 2\n<b>today</b><a href="/cut', PAGE);
  assert.deepEqual(page, { assets: [], title: 'Shop', text: '1 < 2 today', hasScripts: false });
});
