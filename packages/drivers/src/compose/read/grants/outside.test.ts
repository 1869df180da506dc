import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outsideServerNeeds } from './outside.ts';

test('only a server outside the project needs a grant', () => {
  const environment = {
    DSN: 'postgres://app:pw@db.example.org/app',
    REDIS_URL: 'redis://cache',
    SMTP_HOST: '10.0.0.2:25',
    PGHOST: '127.0.0.1',
    SITE: 'https://example.org',
  };
  const needs = outsideServerNeeds({ services: { web: { environment } } });
  assert.deepEqual(
    needs.map(({ grant }) => grant),
    ['outside:db.example.org', 'outside:10.0.0.2'],
  );
});
