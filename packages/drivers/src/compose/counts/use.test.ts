import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ComposeModel } from '../model.ts';
import { addsServices } from './use.ts';

const modelOf = (services: object) => ({ services }) as ComposeModel;

test('only a further service that keeps running counts as added', () => {
  assert.equal(addsServices(modelOf({ web: {}, search: {} }), ['web', 'web']), true);
  assert.equal(addsServices(modelOf({ app: {} }), ['web']), false);
  assert.equal(addsServices(modelOf({ web: {}, check: { scale: 0 }, job: { scale: 0 } }), ['web']), false);
  const web = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };
  assert.equal(addsServices(modelOf({ web, migrate: {} }), ['web']), false);
  assert.equal(addsServices(modelOf({ web, migrate: {}, search: {} }), ['web', 'migrate']), true);
});
