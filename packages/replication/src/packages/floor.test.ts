import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Plan } from '@idunn/config';
import { checkPlanFitsFloor } from './floor.ts';

test('a service with a database server needs a region in which no member is older than format 3', () => {
  const plan = { target: 'shop', launch: {}, state: { stores: [], postgres: {} } } as unknown as Plan;
  const fits = [1, 2, 3].map((floor) => checkPlanFitsFloor(plan, floor).ok);
  assert.deepEqual([...fits, checkPlanFitsFloor({ ...plan, state: null }, 2).ok], [false, false, true, true]);
});

test('an added server and its app need format 4', () => {
  for (const region of [{ isServer: true }, { beside: ['shop-redis'] }]) {
    const plan = { target: 'shop', launch: {}, state: null, region } as unknown as Plan;
    assert.deepEqual([checkPlanFitsFloor(plan, 3).ok, checkPlanFitsFloor(plan, 4).ok], [false, true]);
  }
});
