import assert from 'node:assert/strict';
import { test } from 'node:test';
import { linkTo, type TrafficSample, trafficText } from './cells.ts';

test('a URL is a link only if a browser can open it', () => {
  assert.equal(linkTo('https://shop.example/api', null), 'https://shop.example/api');
  assert.equal(linkTo('http://0.0.0.0:81', 'web1'), 'http://web1:81');
  for (const url of ['tcp://a:1', 'https://*.example', 'http://a.b.svc:81', 'http://[::]:81', 'http://127.0.0.1']) {
    assert.equal(linkTo(url, null), null, url);
  }
});

const sample = (atMs: number, count: number): TrafficSample => ({ atMs, requests: new Map([['shop', count]]) });

test('traffic has a rate from the second sample on, unless the count fell', () => {
  assert.equal(trafficText([sample(0, 990)], 'shop'), '990');
  assert.equal(trafficText([sample(0, 990), sample(5_000, 1_000)], 'shop'), '1,000 (120/min)');
  assert.equal(trafficText([sample(0, 990), sample(5_000, 3)], 'shop'), '3');
  assert.equal(trafficText([sample(0, 990)], 'mail'), undefined);
});
