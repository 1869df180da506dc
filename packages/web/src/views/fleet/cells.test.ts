import assert from 'node:assert/strict';
import { test } from 'node:test';
import { linkTo } from './cells.ts';

test('a URL is a link only if a browser can open it', () => {
  assert.equal(linkTo('https://shop.example/api', null), 'https://shop.example/api');
  assert.equal(linkTo('http://0.0.0.0:81', 'web1'), 'http://web1:81');
  for (const url of ['tcp://a:1', 'https://*.example', 'http://a.b.svc:81', 'http://[::]:81', 'http://127.0.0.1']) {
    assert.equal(linkTo(url, null), null, url);
  }
});
