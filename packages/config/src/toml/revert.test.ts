import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withoutChange } from './revert.ts';

const before = 'id = 1\n\n[env]\n# Why.\nA = "old"\nGONE = "x"\n\n[limits]\ncpu = 1\n';
const after = 'id = 1\n\n[env]\n# Why.\nA = "new"\nNEW = "y"\n\n[route]\nport = 80\n';

test('without a later edit, the text is the earlier one', () => {
  assert.equal(withoutChange(after, { before, after }), before);
});

test('changed, added and removed keys and tables go back, and a later key stays', () => {
  const edited = after.replace('NEW = "y"\n', '$&LATER = "z"\n');
  assert.equal(withoutChange(edited, { before, after }), before.replace('GONE', 'LATER = "z"\nGONE'));
});

test('a later value of the same key stays, and so does an added table with a later key', () => {
  const edited = `${after.replace('"new"', '"newer"')}tls = true\n`;
  const expected = `${before.replace('"old"', '"newer"')}\n[route]\ntls = true\n`;
  assert.equal(withoutChange(edited, { before, after }), expected);
});
