import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Secrets } from './secrets.ts';

function redacted(secret: string, text: string): string {
  const secrets = new Secrets(['s'], () => secret);
  secrets.value('s');
  return secrets.redact(text);
}

test('F30: the strings of a JSON secret are taken out, as they are and as JSON writes them', () => {
  const secret = JSON.stringify(
    { user: 'app', keys: [{ password: 'pa"ss-wörd', pem: 'line-one\nline-two\n' }] },
    null,
    2,
  );
  for (const text of ['pa"ss-wörd', 'pa\\"ss-wörd', 'line-two']) assert.equal(redacted(secret, text), '[secret s]');
  assert.equal(redacted(secret, '{ app has no password }'), '{ app has no password }');
});

test('the daemon takes out the same texts: this package can share no code with it', () => {
  const [ours, theirs] = ['.', '../../../drivers/src/activations'].map((folder) =>
    readFileSync(new URL(`${folder}/secret-texts.ts`, import.meta.url), 'utf8'),
  );
  assert.equal(theirs, ours);
});
