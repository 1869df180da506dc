import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maskPath, outputMask, patternFor } from './mask.ts';

const TOKENS = `a8Kx2 x7f3 123456 4711 123-456 qzxkvb banana Kobalt ABCDEF abc-defg-hij correct-horse-battery
  c3x9kq-5f2b8e1d0a7c4 xKqPzLmNbVcXaSdF 123e4567-e89b-12d3-a456-426614174000 ann%40example.org ann@example.org
  Zk3x9.png edit;jsessionid=a1 edit?code=12`.split(/\s+/);

test('a token of any length or alphabet is masked, and the rest of the path names the page', () => {
  for (const page of [
    '/reset/T',
    '/s/T',
    '/otp/T',
    '/invite/T/accept',
    '/api/v1/orders/T/',
    '/einladung/T',
    '/s/page/T',
  ]) {
    for (const token of TOKENS) assert.equal(maskPath(page.replace('T', token)), page.replace('T', '***'), token);
  }
});

test('where the name of a page is expected, only words are shown', () => {
  for (const token of TOKENS.filter((one) => one !== 'banana' && one !== 'correct-horse-battery')) {
    assert.deepEqual([maskPath(`/${token}`), maskPath(`/api/${token}`)], ['/***', '/api/***'], token);
  }
  const pages = `/ /pricing /de/rechnungen /admin/warehouses /api/v2/shipments/7/edit /users/sign_in /notifications/12
    /blog/10-things-about-http2-in-2026 /products/blue-shirt /sitemap.xml /Account/Login /.well-known/security.txt`;
  for (const page of pages.split(/\s+/)) assert.equal(maskPath(page), page);
});

test('the app’s output loses each spelling of a token, and keeps the error', () => {
  const mask = outputMask(['/reset/a8Kx2', '/u/j%C3%B6rg', '/s/col', '/f/7-x7f3.pdf', '/t/Zk3x9QpL7v', '/x/%20']);
  const lines = {
    'GET /reset/a8Kx2 500': 'GET /reset/*** 500',
    'no key reset_a8kx2 in %2Freset%2Fa8Kx2': 'no key reset_*** in %2Freset%2F***',
    'jörg j%c3%b6rg j%25C3%25B6rg': '*** *** ***',
    '{"id"=>"col"}: no such column': '{"id"=>"***"}: no such column',
    'signature x7f3 of 7': 'signature *** of 7',
    'cut at /t/Zk3x9Q': 'cut at /t/***',
    'to /login?code=77&next=abc for ann@example.org': 'to /login?code=***&next=*** for ***',
    'at /app/express@4.18.2/router.js:12': 'at /app/express@4.18.2/router.js:12',
  };
  assert.deepEqual(Object.keys(lines).map(mask), Object.values(lines));
});

test('a suggested pattern covers all ids of a page, and shows no token', () => {
  const paths = ['/about', '/products/16/edit', '/reset/xKqPzLmNbVcXaSdF', '/s/x7f3/edit'];
  assert.deepEqual(paths.map(patternFor), ['/about', '/products/*', '/reset/*', '/s/*']);
  assert.deepEqual(['/x7f3', '/2027/news'].map(patternFor), [null, null]);
});

test('an ordinary word stays in the error, although another request’s path has it', () => {
  const mask = outputMask(['/cart'], ['/orders/total', '/s/x7f3']);
  assert.equal(mask('no column total, after /orders/total and x7f3'), 'no column total, after /orders/*** and ***');
});

test('the names of scripts and styles stay in a stack trace, unless they look like tokens', () => {
  const mask = outputMask(['/static/admin/js/core.js', '/static/admin/css/base.css', '/embed/x7f3.js']);
  assert.equal(mask('django/core/management/base.py: x7f3'), 'django/core/management/base.py: ***');
});
