import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Secrets } from './secrets.ts';

function redacted(secret: string, text: string, name = 's'): string {
  const secrets = new Secrets([name], () => secret);
  secrets.value(name);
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

test('a plain setting that was imported as a secret stays readable, and a password does not', () => {
  const plain = { NODE_ENV: 'production', MODE: 'production', LOG_LEVEL: 'warning', TZ: 'Europe/Oslo' };
  for (const [name, value] of Object.entries(plain)) assert.equal(redacted(value, `is ${value}`, name), `is ${value}`);
  assert.equal(redacted('{"stage":"production"}', 'a production build'), 'a production build');
  const hidden = { PASSWORD: 'warning', APP_ENV: 'KEY=swordfish', TOKEN_ENV: 'swordfish', KEY: 'production-2' };
  for (const [name, value] of Object.entries(hidden)) assert.equal(redacted(value, value, name), `[secret ${name}]`);
});

test('the daemon takes out the same texts: this package can share no code with it', () => {
  const [ours, theirs] = ['.', '../../../drivers/src/runtime/activations'].map((folder) =>
    readFileSync(new URL(`${folder}/secret-texts.ts`, import.meta.url), 'utf8'),
  );
  assert.equal(theirs, ours);
});
