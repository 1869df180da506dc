import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Digest, digestBytes } from '@idunn/kernel';
import { tarOf } from '@idunn/release/tar';
import { hexOf } from '../../runtime/containers/store/blobs.ts';
import { fakeEngine } from '../testing/fake-engine.ts';
import { findImage, type NamedImageWork } from './named.ts';
import { heldName, repositoryOf } from './names.ts';

const [EARLIER, LIVE, TAGGED] = [digestBytes('earlier'), digestBytes('live'), digestBytes('tagged')];
const [BACKED_UP, FOREIGN] = [digestBytes('backed up'), digestBytes('foreign')];

/** The image that `shop` gets if its plan pins `pin`. Every image was built on the server, under the one tag `own`. */
async function foundFor(t: TestContext, pin: Digest, policy: string): Promise<Digest> {
  const heldBy = (target: string, id: Digest) => [heldName(repositoryOf({ fleet: 'main' }, target), id), id] as const;
  const byId = [EARLIER, LIVE, TAGGED, FOREIGN].map((id) => [id, id] as const);
  const held = [heldBy('shop', EARLIER), heldBy('shop', LIVE), heldBy('blog', FOREIGN)];
  const images = new Map<string, Digest>([['own', TAGGED], ...byId, ...held]);
  const { engine, directory } = await fakeEngine(t, (path) => {
    if (path === '/images/load') {
      images.set(BACKED_UP, BACKED_UP);
      return [200, { stream: `Loaded image ID: ${BACKED_UP}` }];
    }
    const Id = images.get(path.slice('/images/'.length, -'/json'.length));
    return Id === undefined ? [404, {}] : [200, { Id, RootFS: {} }];
  });
  const inBackup = join(directory, 'data/plain/images');
  await mkdir(inBackup, { recursive: true });
  const archive = tarOf((add) => add({ name: 'oci-layout' }, '{}'));
  await writeFile(join(inBackup, `own=${hexOf(BACKED_UP)}.tar`), archive);

  const launch = { manager: { driver: 'compose', pinnedImages: { own: pin } } };
  const context = { fleet: 'main', engine, clock: { wallMs: () => 0 }, directories: { releases: directory } };
  const work = { context, target: 'shop', signal: t.signal, project: { launch, stateRoot: directory } };
  const live = { id: LIVE, name: 'own', pulledAs: null, volumes: [], ports: [] };
  const found = await findImage(work as unknown as NamedImageWork, { name: 'own', policy }, live);
  return found.ok ? found.value.image.Id : assert.fail(found.refusal.reason);
}

for (const policy of ['missing', 'never']) {
  test(`with pull_policy: ${policy}, a pinned id gives the image of a release, the backup or the tag`, async (t) => {
    for (const pin of [LIVE, EARLIER, BACKED_UP, TAGGED]) assert.equal(await foundFor(t, pin, policy), pin);
  });
}

test('I11: a pinned id never gives the image of another project', async (t) => {
  assert.equal(await foundFor(t, FOREIGN, 'missing'), TAGGED);
});
