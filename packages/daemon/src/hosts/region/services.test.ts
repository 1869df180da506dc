import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Deployable, MovesApi, SealedPlan } from '@idunn/authority';
import { digestBytes, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { createServices } from './services.ts';

const [ONE, TWO] = [digestBytes('one'), digestBytes('two')];
const asked = { stamp: 2, release: ONE, withinMs: 1_000 };

function bench(changes: Partial<MovesApi> = {}, sealing: Promise<unknown> = Promise.resolve()) {
  const calls: string[] = [];
  const note = <T>(call: string, answer: T): Promise<Outcome<T>> => {
    calls.push(call);
    return Promise.resolve(ok(answer));
  };
  const moves: MovesApi = {
    retainPrevious: async () => undefined,
    read: () => Promise.reject(new Error('the disk is full')),
    prepare: async (_target, seal) => {
      await seal();
      return ok({} as Deployable);
    },
    delivered: async () => ok('recorded'),
    stage: () => note('stage', 'staged'),
    arrive: () => note('arrive', { startMs: 7 }),
    arriveAsleep: () => note('arriveAsleep', 'recorded'),
    leave: () => note('leave', 'left'),
    cancelForDrain: () => note('cancelForDrain', null),
    switchReport: () => Promise.reject(new Error('the disk is full')),
    subscribe: () => undefined,
    ...changes,
  };
  const sealPackage = () => sealing.then(() => note('seal', {} as SealedPlan));
  return { calls, services: createServices({ engine: { moves }, sealPackage, dataVersion: async () => undefined }) };
}

test('a prepared release arrives at once, and any other is sealed first', async () => {
  const { calls, services } = bench();
  await services.prepare('shop', ONE);
  assert.deepEqual(await services.arrive('shop', asked), ok({ startMs: 7 }));
  await services.prepare('shop', TWO);
  await services.arrive('shop', asked);
  assert.deepEqual(calls, ['seal', 'stage', 'arrive', 'seal', 'stage', 'seal', 'arrive']);
});

test('a route that this machine cannot serve refuses the preparation', async () => {
  const taken = refused(refusal('route-unreadable', 'The port is taken.'));
  assert.deepEqual(await bench({ stage: () => Promise.resolve(taken) }).services.prepare('shop', ONE), taken);
});

test('a leave ends an arrival that is still sealing', async () => {
  const sealing = Promise.withResolvers<void>();
  const { calls, services } = bench({}, sealing.promise);
  const arriving = services.arrive('shop', asked);
  await services.leave('shop');
  sealing.resolve();
  const arrived = await arriving;
  assert.deepEqual([arrived.ok || arrived.refusal.code, calls], ['move-interrupted', ['leave', 'seal']]);
});

test('I10: a record store that fails is unknown, or a refusal, and never thrown at the region', async () => {
  const { services } = bench({ leave: () => Promise.reject(new Error('the disk is full')) });
  const left = await services.leave('shop');
  assert.deepEqual([(await services.read('shop')).kind, left.ok || left.refusal.code], ['unknown', 'intake-uncertain']);
});
