import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { digestBytes, ok } from '@idunn/kernel';
import type { ComposeContext, ProjectRelease } from '../context.ts';
import { fakeEngine } from '../testing/fake-engine.ts';
import { newerImages } from './newer.ts';
import { imageStatus } from './status.ts';

const [LIVE, NEWEST, LOADED] = [digestBytes('live'), digestBytes('newest'), digestBytes('loaded')];
const TAG = 'wiki:stable';

test('a tag counts as moved if the user has moved it, but not while Idunn looks for an update', async (t) => {
  let tagged = LIVE;
  const { engine, directory } = await fakeEngine(t, (path) => {
    if (path === '/images/json') return [200, []];
    if (path === `/images/${LIVE}/tag`) tagged = LIVE;
    return [200, { Id: tagged, RepoTags: [TAG], RepoDigests: [`wiki@${tagged}`], RootFS: {} }];
  });
  const list = join(directory, 'images');
  const web = { id: LIVE, name: TAG, pulledAs: `wiki@${LIVE}`, volumes: [], ports: [] };
  await writeFile(list, JSON.stringify({ web }));

  const project = { target: 'wiki', release: LIVE, launch: { manager: { driver: 'compose' } } } as ProjectRelease;
  const movedTags = async () => (await imageStatus(context, project, new Map())).movedTags;
  const duringPull: unknown[] = [];
  const pull = async () => {
    tagged = NEWEST;
    duringPull.push(await movedTags());
    return ok({ code: 0 });
  };
  const context = {
    fleet: 'main',
    engine,
    compose: { run: pull },
    directories: { releases: directory, runtime: directory },
    artifactPath: () => list,
    inBackground: (_: string, signal: AbortSignal, work: (stop: AbortSignal) => unknown) => work(signal),
    clock: { wallMs: () => 0 },
    ids: { fresh: () => 'one' },
  } as unknown as ComposeContext;

  assert.deepEqual(await newerImages(context, 'wiki', LIVE, t.signal), ok({ [TAG]: `wiki@${NEWEST}` }));
  assert.deepEqual([duringPull, await movedTags()], [[undefined], undefined]);
  tagged = LOADED;
  assert.deepEqual(await movedTags(), { [TAG]: LOADED });
});
