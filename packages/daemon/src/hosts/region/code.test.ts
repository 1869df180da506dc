import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRegionKey } from '@idunn/replication/packages';
import { codeOf, type Invitation, readCode } from './code.ts';

const invitation: Invitation = {
  name: 'fra',
  bucket: 'https://s3.example.org/acme',
  credentials: { accessKeyId: 'id', secretAccessKey: 'very/secret' },
  key: createRegionKey(),
};
const code = codeOf(invitation);

test('a code is found among other words, and across the line breaks of a mail or a terminal', () => {
  for (const text of [code, `\uFEFF"${code}"\r\n`, `paste:\n\n${code.replaceAll(/.{40}/g, '$&\r\n  ')}\n\ndecaf`]) {
    assert.deepEqual(readCode(text), { ok: true, value: invitation });
  }
});

test('a code that lost or changed any one character is refused, and the refusal does not repeat it', () => {
  for (let at = 0; at < code.length; at++) {
    for (const instead of ['', code[at] === 'a' ? 'b' : 'a']) {
      const read = readCode(code.slice(0, at) + instead + code.slice(at + 1));
      assert.ok(!read.ok && read.refusal.code === 'region-code-invalid', `at ${at}`);
      assert.ok(!read.refusal.reason.includes(code.slice(20, 30)));
    }
  }
});
