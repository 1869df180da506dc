import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import type { RunnableProject } from '../ports.ts';
import type { WithEngine } from '../run/engine-api.ts';
import { unmountedData } from './own-files.ts';
import type { OldMount } from './pairing.ts';
import type { PlainContainer } from './plain-project.ts';

const CHANGED = ['/app', '/app/uploads', '/app/uploads/a.jpg', '/app/db.sqlite', '/srv', '/srv/rows'];
const context = { engine: { changes: async () => ok(CHANGED.map((Path) => ({ Path, Kind: 1 }))) } };

async function carriedInto(target: string) {
  const volumes = [{ type: 'bind', source: '/data/volumes/new', target }];
  const project = { placement: { data: '/data' }, model: { services: { web: { volumes } } } };
  const old = {
    containers: [{ id: 'one', service: 'web', isOneOff: false } as PlainContainer],
    mounts: [{ service: 'web', target: '/srv/rows' } as OldMount],
    pairs: [],
  };
  const carried = await unmountedData(context as unknown as WithEngine, old, project as unknown as RunnableProject);
  assert.ok(carried.ok);
  return carried.value.map(({ from }) => from);
}

test('a volume that only the new project has starts with what the old container wrote there', async () => {
  assert.deepEqual(await carriedInto('/app/uploads/'), [{ path: '/app/uploads', isFile: false }]);
  assert.deepEqual(await carriedInto('/app/db.sqlite.d'), [{ path: '/app/db.sqlite', isFile: true }]);
});

test('an untouched path and an old mount point fill no volume', async () => {
  for (const target of ['/app/static', '/srv', '/srv/rows']) assert.deepEqual(await carriedInto(target), []);
});
