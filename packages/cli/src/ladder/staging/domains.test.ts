import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DomainList } from '@idunn/client';
import { stagingDomains } from './domains.ts';

const production = [
  { name: 'example.org' },
  { name: 'example.org', website: 'api', prefixes: ['/api'] },
  { name: 'admin.example.org', website: 'admin' },
  { name: 'admin.example.com', website: 'admin' },
].map((domain) => ({ redirectsTo: null, state: 'live', ...domain })) as DomainList['domains'];

test('each website of a staging gets a name beside the staging’s, and a path stays a path', () => {
  assert.deepEqual(stagingDomains('staging.example.org', production), [
    { add: ['staging.example.org'] },
    { add: ['staging.example.org/api'], to: 'api' },
    { add: ['staging-admin.example.org'], to: 'admin' },
  ]);
  assert.deepEqual(stagingDomains('https://test.org/', production).at(-1)?.add, ['admin.test.org']);
});
