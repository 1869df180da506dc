import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renderSurvey } from './render.ts';
import type { SurveyAnswer } from './values.ts';

test('the summary says that a database without a named volume is kept', () => {
  const services = [
    { name: 'db', image: 'mysql:8', hasVolume: false },
    { name: 'orders', image: 'postgres:17', hasVolume: true },
    { name: 'proxy', image: 'nginx', hasVolume: false },
  ].map((service) => ({ ...service, ports: [] }));
  const lines = renderSurvey({ services, volumes: [], otherProfiles: [], warnings: [] } as unknown as SurveyAnswer);
  assert.deepEqual(lines.slice(services.length), [
    'db has no named volume. Each volume that its image declares is kept, and backed up daily.',
  ]);
});
