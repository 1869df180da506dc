import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AnyPlan, Binding } from '@idunn/config';
import { questionsOf } from '@idunn/kernel';
import { whyStagingAsks } from './staging-network.ts';

const asked = (binding: Partial<Binding>, launch: object): readonly string[] =>
  questionsOf(whyStagingAsks(binding as Binding, { launch } as AnyPlan)).map(({ consent }) => consent);

test('only a staging with workers or jobs asks for its network, and only once', () => {
  const staging = { target: 'shop-qa', staging_of: 'shop' };
  for (const launch of [{ jobs: [{}] }, { companions: [{}] }]) {
    assert.deepEqual(asked(staging, launch), ['network']);
    assert.deepEqual(asked({ ...staging, accept: ['network'] }, launch), []);
    assert.deepEqual(asked({ target: 'shop' }, launch), []);
  }
  assert.deepEqual(asked(staging, {}), []);
});
