import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { NamedResource } from '../links/named.ts';
import { LABEL } from '../names.ts';
import { fakeEngine } from '../testing/fake-engine.ts';
import { existingVolumeQuestions } from './existing-volumes.ts';
import { PLAIN_LABEL } from './plain-project.ts';

const OLD_CONTAINER = {
  Id: '1',
  Image: 'busybox',
  Command: 'httpd',
  State: 'running',
  Labels: { [PLAIN_LABEL.hash]: 'a', [LABEL.project]: 'old' },
  Mounts: [{ Type: 'volume', Name: 'full', Source: '', Destination: '/data', RW: true }],
};

test('a named volume that Docker has with data is a question, unless the project has that data', async (t) => {
  const { engine, directory } = await fakeEngine(t, (path) => {
    const Volumes = ['full', 'empty'].map((Name) => ({ Name, Driver: 'local', Mountpoint: join(directory, Name) }));
    return [200, path === '/volumes' ? { Volumes } : [OLD_CONTAINER]];
  });
  for (const name of ['full', 'empty']) mkdirSync(join(directory, name));
  writeFileSync(join(directory, 'full/years'), 'a');
  const asked = async (
    volume: { name: string; external?: true },
    before: readonly NamedResource[] = [],
    takeOver?: string,
  ) => {
    const services = { web: { volumes: [{ type: 'volume', source: 'data', target: '/data' }] } };
    const order = { target: 'shop', ...(takeOver && { takeOver }) };
    const model = { name: 'shop', services, volumes: { data: volume } };
    return (await existingVolumeQuestions({ engine }, order, model, async () => before)).map(({ consent }) => consent);
  };
  const named = (name: string, isExternal = false) => [{ kind: 'volume', name, isExternal, isDefault: false } as const];

  assert.deepEqual(await asked({ name: 'full' }), ['ignore:volume:full']);
  assert.deepEqual(await asked({ name: 'full' }, named('another')), ['ignore:volume:full']);
  assert.deepEqual(await asked({ name: 'full' }, named('full', true)), ['ignore:volume:full']);
  assert.deepEqual(await asked({ name: 'full' }, named('full')), []);
  assert.deepEqual(await asked({ name: 'full' }, [], 'old'), []);
  for (const volume of [{ name: 'empty' }, { name: 'unknown' }, { name: 'full', external: true as const }])
    assert.deepEqual(await asked(volume), []);
});
