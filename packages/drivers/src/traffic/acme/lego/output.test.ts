import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorOfLego } from './output.ts';

const outputsOf = (error: string): readonly string[] => [
  `2027/01/02 07:00:00 [INFO] Trying\n2027/01/02 07:00:01 Could not obtain certificates:\n\t${error}\n`,
  `{"msg":"Trying"}\n${JSON.stringify({ level: 'ERROR', msg: 'Error', error })}\n`,
];

test('a failure has lego’s last message without the credentials', () => {
  for (const output of outputsOf('Get "https://dns.example/?key=s3cret%2Bvalue": s3cret+value is wrong')) {
    const { reason } = errorOfLego(output, { DNS_TOKEN: 's3cret+value' }, 0).fault;
    assert.match(reason, /dns\.example.* is wrong\.$/);
    assert.doesNotMatch(reason, /s3cret|Trying/);
  }
});

test('a provider’s refusal is named as that', () => {
  for (const output of outputsOf('[*.a.test] acme: error presenting token: desec: 403')) {
    assert.equal(errorOfLego(output, {}, 0).fault.reason, 'The DNS provider did not add the TXT record: desec: 403.');
  }
});

test('a rate limit holds until the time that the authority names', () => {
  const error = 'acme: error: 429 :: urn:ietf:params:acme:error:rateLimited :: retry after 2027-01-03 10:00:00 UTC';
  for (const output of outputsOf(error)) {
    const { code, notBeforeMs } = errorOfLego(output, {}, Date.UTC(2027, 0, 2)).fault;
    assert.deepEqual([code, notBeforeMs], ['certificate-rate-limited', Date.UTC(2027, 0, 3, 10)]);
  }
});
