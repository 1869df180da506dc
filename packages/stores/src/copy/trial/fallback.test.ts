import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import { orWithoutOverlays } from './fallback.ts';
import { withOverlays } from './overlays.ts';

test('after a failed mount the rehearsal runs without overlays, whatever its refusal says', async (t) => {
  const outcome = await orWithoutOverlays<string>(t.signal, async (use) => {
    if (use.isAllowed) use.note();
    const overlays = use.isAllowed ? [{ store: 'uploads', masked: [] }] : [];
    const copy = { path: '/copy', live: '/live', overlays, onMountFailure: use.onMountFailure };
    const ran = await withOverlays({ copy }, 'nothing', async () => ok('ran'));
    return ran.ok ? ran : refused(refusal('migration-rehearsal-failed', 'It did not start.'));
  });
  assert.deepEqual(outcome, ok('ran'));
});
