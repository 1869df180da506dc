import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WHOLE_FLEET } from '@idunn/authority';
import { absent } from '@idunn/kernel';
import { type DaemonContext, OBSERVER_TARGET } from '../../core/context.ts';
import { withBootWait } from './marker-ports.ts';

test('I1: until the bucket answers after a boot, a local service is neither deployed nor restarted', async () => {
  const bindings = new Map([['regional', { binding: { region: {} } }]]);
  const context = { fleet: { last: { fleet: { bindings } } } } as unknown as DaemonContext;
  const watch = { waitingSinceMs: 1 as number | null, isKeyRevoked: true };
  const stops = withBootWait({ read: async () => absent, readHold: async () => absent }, watch, context);
  const stopsOn = async (target: string): Promise<string[]> =>
    [await stops.read(target, null), await stops.readHold(target)].map(({ kind }) => kind);
  assert.deepEqual(await stopsOn('shop'), ['seen', 'seen']);
  for (const target of ['regional', OBSERVER_TARGET, WHOLE_FLEET])
    assert.deepEqual(await stopsOn(target), ['absent', 'absent']);
  watch.waitingSinceMs = null;
  assert.deepEqual(await stopsOn('shop'), ['absent', 'absent']);
});
