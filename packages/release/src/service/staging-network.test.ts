import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AnyPlan, Binding } from '@idunn/config';
import { questionsOf } from '@idunn/kernel';
import { whyStagingAsks } from './staging-network.ts';

const asked = (binding: object, launch?: object): readonly string[] =>
  questionsOf(whyStagingAsks({ source: {}, ...binding } as Binding, { launch } as AnyPlan)).map((one) => one.consent);

test('a staging that runs production’s code asks for its network, and only once', () => {
  const staging = { target: 'shop-qa', staging_of: 'shop' };
  assert.deepEqual(asked(staging, {}), ['network']);
  assert.deepEqual(asked({ ...staging, accept: ['network'] }, {}), []);
  assert.deepEqual(asked({ target: 'shop' }, {}), []);
  assert.deepEqual(asked({ ...staging, source: { server: 'redis' } }, {}), []);
  assert.deepEqual(asked(staging), [], 'a static site runs nothing');
});
