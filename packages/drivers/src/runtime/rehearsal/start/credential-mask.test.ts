import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { credentialMask } from './credential-mask.ts';
import { maskLines } from './private-pipes.ts';

const request = {
  method: 'GET',
  path: '/feed?key=lemon%20squeezer&pin=4711',
  headers: {
    host: 'mail.example.org',
    cookie: 'sid=s%3Aapplesauce.signedbyme; user=7',
    authorization: 'Bearer bananabread',
    referer: 'https://mail.example.org/dashboard',
    'x-tenant': 'cherrypicker',
  },
  timeoutMs: 1,
} as const;
const mask = credentialMask([{ ...request, isPrivate: true }]) ?? assert.fail();

test('S1: cookies, tokens and queries are hidden in each form that a program may print', () => {
  const lines = [
    ['Cookie: sid=s%3Aapplesauce.signedbyme; user=7', 'Cookie: sid=***; user=***'],
    ["{ sid: 's:applesauce.signedbyme', user: '7' }", "{ sid: '***', user: '***' }"],
    ['no session applesauce for bananabread of cherrypicker', 'no session *** for *** of ***'],
    ['GET /feed?key=lemon%20squeezer&pin=4711 "lemon squeezer"', 'GET /feed?key=***&pin=*** "***"'],
    ['Set-Cookie: sid=0123456789abcdef01', 'Set-Cookie: sid=***'],
  ];
  for (const [line = '', masked] of lines) assert.equal(mask(line), masked);
});

test('the rest of the output stays readable, and public requests need no mask', () => {
  const line = 'idunn: request 7\nmail.example.org: 0012_add_user_profile_table failed in dashboard:4711';
  assert.equal(mask(line), line);
  assert.equal(credentialMask([request]), null);
});

test('S1: a credential is hidden across chunks, and an overlong line is left out', async () => {
  const chunks = ['one banana', 'bread\ntwo ', `${'x'.repeat(300_000)}banana`, 'bre', 'ad\nthree bananabread'];
  const output = await Array.fromAsync(maskLines(Readable.from(chunks), mask));
  assert.equal(output.join(''), 'one ***\n\nthree ***');
});
