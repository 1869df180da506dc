import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsMoreOptions } from './more-options.ts';

test('a refusal unfolds the options by its code, whatever its remedy says', () => {
  const invalid = { code: 'request-invalid', reason: '', remedy: 'Fill in “User name”.' } as const;
  assert.ok(!needsMoreOptions(invalid));
  assert.ok(needsMoreOptions({ ...invalid, detail: { subcode: 'no-container-port' } }));
  assert.ok(needsMoreOptions({ code: 'source-ref-missing', reason: '', remedy: '' }));
});
