import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Outcome } from '@idunn/kernel';
import { publicKeyOf, restrictedKeysIn, restrictedLine, withLine, withoutKey } from './authorized-keys.ts';

const KEY = { type: 'ssh-ed25519', base64: 'AAAAC3NzaC1lZDI1NTE5AAAAIOMdWm4CabbjtlNv5oHrF9/LjvZ43pNUyIkuRjEiAiY4' };
const PUBLIC = `${KEY.type} ${KEY.base64}`;
const CI = { name: 'ci', target: 'notes', fleet: `/srv/Ada's "own" fleet` };

function value<T>(outcome: Outcome<T>): T {
  assert.ok(outcome.ok);
  return outcome.value;
}
const code = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);
const LINE = value(restrictedLine(['/my tools/idunn'], CI, KEY));

test('a public key is read with a BOM, CRLF and a comment; anything else is refused', () => {
  assert.deepEqual(value(publicKeyOf(`\uFEFF${PUBLIC} ada at home\r\n`)), KEY);
  const wrong = ['', `${PUBLIC}\n${PUBLIC}`, `command="sh" ${PUBLIC}`, PUBLIC.slice(0, -8), `ssh-rsa ${KEY.base64}`];
  for (const text of [...wrong, '-----BEGIN OPENSSH PRIVATE KEY-----']) {
    assert.equal(code(publicKeyOf(text)), 'access-key-invalid', text);
  }
});

test('the line quotes its paths for sshd and the shell, and is read back', () => {
  const command = String.raw`'/my tools/idunn' --fleet '/srv/Ada'\''s \"own\" fleet' bridge --key ci --target notes`;
  assert.equal(LINE, `restrict,command="${command}" ${PUBLIC} idunn:ci`);
  assert.deepEqual(restrictedKeysIn(`# ${LINE}\n${LINE}\r\n`), [
    { ...CI, fingerprint: 'SHA256:KGr2l+kz6LKKkbQEELJjXJ8lxOlakJgYNshzQQS+pBc' },
  ]);
  assert.equal(code(restrictedLine(['idunn'], { ...CI, fleet: '/a\nb' }, KEY)), 'files-unusable');
});

test('adding twice and removing leave the other lines as they were', () => {
  const others = `# ${PUBLIC}\r\nssh-rsa AAAA ada`;
  const added = value(withLine(others, LINE, 'ci', KEY));
  assert.equal(added, `${others}\n${LINE}\n`);
  assert.equal(value(withLine(added, LINE, 'ci', KEY)), added);
  assert.equal(value(withoutKey(added, 'ci')), `${others}\n`);
  assert.equal(code(withoutKey(added, 'ada')), 'access-key-unknown');
});

test('a key that has a line with other rights, and a name that is taken, are refused', () => {
  assert.equal(code(withLine(`${PUBLIC}\n`, LINE, 'ci', KEY)), 'access-key-exists');
  assert.equal(code(withLine(`${PUBLIC}\n${LINE}\n`, LINE, 'ci', KEY)), 'access-key-exists');
  assert.equal(code(withLine(LINE.replace(KEY.base64, 'AAAA'), LINE, 'ci', KEY)), 'access-key-exists');
});

test('a key that is added again gets the new time', () => {
  const renewed = value(restrictedLine(['/my tools/idunn'], { ...CI, addedMs: 1_500 }, KEY));
  assert.match(renewed, /--target notes --added 1500" /);
  assert.equal(value(withLine(`${LINE}\n`, renewed, 'ci', KEY)), `${renewed}\n`);
  assert.deepEqual(restrictedKeysIn(renewed), restrictedKeysIn(LINE));
});
