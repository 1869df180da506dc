import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { digestBytes } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import type { ComposeContext } from '../context.ts';
import { fakeEngine } from '../testing/fake-engine.ts';
import { ProjectImages } from './project-images.ts';
import { pulledFile } from './pull.ts';
import { unlessPulling, whilePulling } from './running-pulls.ts';

const NEWEST = digestBytes('newest');
const TAG = 'wiki:stable';

test('the cleanup spares an image that a pull has just brought, and removes it at its next pass', async (t) => {
  const removed: string[] = [];
  const { engine, directory } = await fakeEngine(t, (path, { method }) => {
    if (method === 'DELETE') removed.push(path);
    return [200, path === '/containers/json' ? [] : { Id: NEWEST, RepoTags: [TAG], RepoDigests: [], RootFS: {} }];
  });
  const warn = (text: string) => assert.fail(text);
  const context = {
    engine,
    directories: { releases: directory },
    timers: new FakeTime(),
    warn,
  } as unknown as ComposeContext;
  const images = new ProjectImages(context);

  await whilePulling(context, TAG, async () => {
    await mkdir(dirname(pulledFile(context, NEWEST)), { recursive: true });
    await writeFile(pulledFile(context, NEWEST), JSON.stringify([TAG]));
    await images.removeUnused();
  });
  assert.deepEqual(removed, []);
  await images.removeUnused();
  assert.deepEqual(removed, [`/images/${TAG}`, `/images/${NEWEST}`]);
});

test('a pull waits for a removal that has begun, also if that fails', async (t) => {
  const machine = await fakeEngine(t, () => [404, {}]);
  const removal = Promise.withResolvers<void>();
  const removing = unlessPulling(machine, () => removal.promise);
  const pull = t.mock.fn(async () => 'pulled');
  const pulling = whilePulling(machine, TAG, pull);
  await nextTurn();
  assert.equal(pull.mock.callCount(), 0);

  removal.reject(new Error('disk'));
  await assert.rejects(removing, /disk/);
  assert.equal(await pulling, 'pulled');
});
