// What a member of a region does with the image of a release that another member has sealed.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { type Digest, digestBytes, ok } from '@idunn/kernel';
import type { ImageStore } from '../../runtime/containers/store/store.ts';
import type { ComposeContext, ProjectRelease } from '../context.ts';
import type { RunnableProject } from '../ports.ts';
import { outlineOf } from '../run/outline.ts';
import { fakeEngine } from '../testing/fake-engine.ts';
import { receiveImage } from './carried.ts';
import { type ImageList, readImageList } from './list.ts';
import { findImage, type NamedImageWork } from './named.ts';
import { newerImages } from './newer.ts';
import { imageStatus } from './status.ts';

const [SEALED, LOADED] = [digestBytes('sealed'), digestBytes('loaded')];
const [OLDER, NEWER, RELEASE] = [digestBytes('older'), digestBytes('newer'), digestBytes('release')];
const NAME = 'docker.io/library/postgres:17';
const ENTRY = { id: SEALED, name: NAME, pulledAs: `postgres@${digestBytes('index')}`, volumes: [], ports: [] };

/** A member that has received the image `db`, which gets another id there. `tagged` is what its tag named before. */
async function member(t: TestContext, tagged: Digest) {
  const images = new Map<string, Digest>([[NAME, tagged]]);
  const { engine, directory } = await fakeEngine(t, (path, request) => {
    if (path === '/images/load') {
      images.set(LOADED, LOADED);
      return [200, { stream: `Loaded image ID: ${LOADED}` }];
    }
    if (path === '/images/json') return [200, []];
    if (path.endsWith('/tag')) {
      const query = new URLSearchParams(request.url?.split('?')[1]);
      images.set(`${query.get('repo')}:${query.get('tag')}`, LOADED);
      return [201, {}];
    }
    const Id = images.get(decodeURIComponent(path.slice('/images/'.length, -'/json'.length)));
    const RepoDigests = Id === SEALED ? [ENTRY.pulledAs] : [];
    return Id === undefined ? [404, {}] : [200, { Id, RootFS: {}, RepoDigests }];
  });
  const artifactPath = (): string => join(directory, 'images.json');
  await writeFile(artifactPath(), JSON.stringify({ db: ENTRY }));
  /** The registry still serves the sealed image. */
  async function pull() {
    images.set(NAME, SEALED);
    return ok({ code: 0 });
  }
  const context = {
    fleet: 'main',
    engine,
    artifactPath,
    clock: { wallMs: () => 0 },
    directories: { releases: directory, runtime: directory },
    ids: { fresh: () => 'pull-1' },
    compose: { run: pull },
    inBackground: (_: string, signal: AbortSignal, run: (signal: AbortSignal) => unknown) => run(signal),
  } as unknown as ComposeContext;
  const store = { has: () => true, keep: async () => {}, archive: async () => Readable.from([Buffer.from('tar')]) };
  const work = { context, target: 'shop', signal: t.signal };
  const arriving = { images: { [SEALED]: [] }, download: () => assert.fail('the store has every layer') };
  const received = await receiveImage({ ...work, ...arriving, store: store as unknown as ImageStore }, 'db', ENTRY);
  assert.ok(received.ok, JSON.stringify(received));
  const list = (await readImageList(context, RELEASE)) ?? {};
  const launch = { manager: { driver: 'compose' } };
  return {
    context,
    images,
    list,
    /** The image that a new commit gets. */
    deployed: async (pinnedImages = {}) => {
      const project = { launch: { manager: { ...launch.manager, pinnedImages } } };
      const found = await findImage({ ...work, project } as unknown as NamedImageWork, { name: NAME }, list['db']);
      return found.ok ? [found.value.image.Id, found.value.pulledAs] : assert.fail(found.refusal.reason);
    },
    movedTags: async () =>
      (await imageStatus(context, { release: RELEASE, launch } as ProjectRelease, new Map())).movedTags,
  };
}

test('a deployment keeps an arrived image, although Docker’s tag names an older one, or none', async (t) => {
  const { images, deployed, movedTags } = await member(t, OLDER);
  assert.equal(images.get(NAME), OLDER, 'other projects keep their tag');
  assert.deepEqual([await deployed(), await movedTags()], [[LOADED, ENTRY.pulledAs], undefined]);
  images.delete(NAME);
  assert.deepEqual(await deployed(), [LOADED, ENTRY.pulledAs]);
});

test('a tag that somebody moves after the arrival is reported, and deployed', async (t) => {
  const { images, deployed, movedTags } = await member(t, OLDER);
  images.set(NAME, NEWER);
  assert.deepEqual([(await deployed())[0], await movedTags()], [NEWER, { [NAME]: NEWER }]);
});

test('an id that the old home has pinned gives the same image', async (t) => {
  const { images, deployed } = await member(t, OLDER);
  images.set(NAME, NEWER);
  assert.equal((await deployed({ [NAME]: SEALED }))[0], LOADED);
});

test('a followed tag has no update if the registry’s image only gets another id', async (t) => {
  const { context } = await member(t, OLDER);
  assert.deepEqual(await newerImages(context, 'shop', RELEASE, t.signal), ok({}));
});

test('a container that has completed on the old home is known under its image’s new id', async (t) => {
  function programOf(images: ImageList): string | undefined {
    const model = { services: { db: { image: images['db']?.id, command: ['seed'] } } };
    return outlineOf({ model, written: model, images, launch: {}, placement: {} } as unknown as RunnableProject)[0]
      ?.program;
  }
  const { list } = await member(t, OLDER);
  assert.equal(list['db']?.id, LOADED);
  assert.equal(programOf(list), programOf({ db: ENTRY }));
  assert.notEqual(programOf(list), programOf({ db: { ...ENTRY, id: NEWER } }));
});
