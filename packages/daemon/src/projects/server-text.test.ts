import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composeLines } from './server-text.ts';

const REDIS = { kind: 'redis', version: '8', variables: { REDIS_URL: 'url' } } as const;

test('the lines name the only app, and do not guess among several', () => {
  assert.match(composeLines(REDIS, ['web']).join('\n'), /^services:\n {2}web:\n/);
  assert.match(composeLines(REDIS, ['admin', 'api']).join('\n'), /^services:\n {2}# .*admin, api\.\n {2}SERVICE:\n/);
});
