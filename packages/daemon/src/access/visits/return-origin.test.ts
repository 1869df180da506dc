import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isOriginOf } from './return-origin.ts';

const known = { ofMachine: ['203.0.113.7'], taken: ['admin.example.org', 'other.apps.example.org'], onHttpsPort: [] };
const tls = { certificates: [], acme: true } as const;
const accepted = (website: Parameters<typeof isOriginOf>[0], origins: readonly string[]): string[] =>
  origins.filter((origin) => isOriginOf(website, origin, known));

test('a ticket goes only to a name and port of the website', () => {
  const website = { names: ['admin.example.org', '*.apps.example.org'], listen: { host: '::', port: 8443 }, tls };
  const own = ['https://admin.example.org:8443', 'https://admin.example.org', 'https://a.apps.example.org:8443'];
  const foreign = [
    'http://admin.example.org:8443',
    'https://admin.example.org:9000',
    'https://admin.example.org.evil.example',
    'https://admin.example.org@evil.example',
    'https://admin.example.org/path',
    'https://other.apps.example.org',
    'https://a.b.apps.example.org',
    'https://203.0.113.7:8443',
    'javascript:alert(1)',
    'null',
  ];
  assert.deepEqual(accepted(website, [...own, ...foreign]), own);
});

test('no ticket goes to port 443 if another website answers for the name there', () => {
  const website = { names: ['admin.example.org'], listen: { host: '::', port: 8443 }, tls };
  const isForwarded = (names: string[]): boolean =>
    isOriginOf(website, 'https://admin.example.org', { ...known, onHttpsPort: [{ names }] });
  const neighbours = [['admin.example.org'], ['*.example.org'], [], ['shop.example.org']];
  assert.deepEqual(neighbours.map(isForwarded), [false, false, false, true]);
});

test('a website without names has only its machine’s addresses', () => {
  const website = { names: [], listen: { host: '0.0.0.0', port: 8100 }, tls: null };
  const own = ['http://203.0.113.7:8100', 'http://localhost:8100', 'http://[::1]:8100'];
  const foreign = ['http://evil.example:8100', 'http://203.0.113.7:8101', 'https://203.0.113.7'];
  assert.deepEqual(accepted(website, [...own, ...foreign]), own);
});
