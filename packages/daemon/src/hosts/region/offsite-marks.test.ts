import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, ok, seen, unknown } from '@idunn/kernel';
import { type Coverage, OffsiteMarks } from './offsite-marks.ts';

function region() {
  const objects = new Map<string, Uint8Array>();
  const world = { home: 'web1', wanted: 'running' as 'running' | 'removed', isSilent: false, reads: 0 };
  const bucket = {
    async get(key: string) {
      world.reads++;
      const bytes = objects.get(key);
      if (world.isSilent) return unknown('no answer');
      return bytes === undefined ? absent : seen({ bytes, version: '1' });
    },
    async put(key: string, bytes: Uint8Array) {
      objects.set(key, bytes);
      return { kind: 'written', version: '1' } as const;
    },
    async remove(keys: readonly string[]) {
      for (const key of keys) objects.delete(key);
      return ok('removed' as const);
    },
  };
  /** Returns a function that looks with this coverage, and gives the member's troubles. */
  function member(me: string): (coverage: Coverage) => Promise<string> {
    let current: Coverage = 'unconfigured';
    const claims = () => [{ service: 'shop', home: { member: world.home, run: 'boot' }, wanted: world.wanted }];
    const marks = new OffsiteMarks({ bucket, me, claims, coverageOf: () => current });
    return async (coverage) => {
      current = coverage;
      await marks.look();
      return marks
        .troubles()
        .map(({ detail }) => detail)
        .join();
    };
  }
  return { world, objects, web1: member('web1'), web2: member('web2') };
}

const ENDED = 'web1 backed shop up off-site. Now it is on web2, which does not.';

test('a home without [offsite] reports a service that had off-site backups, until it has them again', async () => {
  const { world, web1, web2 } = region();
  assert.deepEqual([await web1('covered'), await web2('unconfigured')], ['', '']);
  Object.assign(world, { home: 'web2', isSilent: true });
  await web2('unconfigured');
  Object.assign(world, { isSilent: false, reads: 0 });
  assert.deepEqual([await web2('unconfigured'), await web2('unconfigured'), world.reads], [ENDED, ENDED, 1]);
  assert.equal(await web2('covered'), '');
});

test('backups that the operator has ended, and those of a removed service, are not missed', async () => {
  for (const ending of ['excluded', 'unconfigured', 'removed'] as const) {
    const { world, objects, web1 } = region();
    await web1('covered');
    assert.equal(objects.size, 1);
    if (ending === 'removed') world.wanted = ending;
    assert.deepEqual([await web1(ending === 'removed' ? 'covered' : ending), objects.size], ['', 0], ending);
  }
});
