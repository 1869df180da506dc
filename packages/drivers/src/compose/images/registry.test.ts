import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { tarOf } from '@idunn/release/tar';
import { blobName, hexOf } from '../../runtime/containers/store/blobs.ts';
import { ImageStore } from '../../runtime/containers/store/store.ts';
import type { ComposeContext } from '../context.ts';
import { fakeEngine } from '../testing/fake-engine.ts';
import type { EngineImage } from './engine.ts';
import { imagePlaces } from './names.ts';
import { ProjectImages } from './project-images.ts';
import { askRegistry, hasNoRegistry, originOf } from './registry.ts';

const HOUR_MS = 3_600_000;
const [ID, MANIFEST] = [digestBytes('config'), digestBytes('manifest')];
const REPOSITORY = 'registry.example/acme/db';
const IMAGE = { id: ID, name: `${REPOSITORY}:1`, pulledAs: `${REPOSITORY}@${MANIFEST}`, volumes: [], ports: [] };

/** A machine with one release of `shop`. The registry answers with `status`, and lists the login of each question. */
async function machineOf(t: TestContext) {
  const registry = { status: 200, logins: [] as string[] };
  const exported = await buffer(
    tarOf(async (add) => {
      await add({ name: blobName(ID) }, 'config');
      await add({ name: 'manifest.json' }, JSON.stringify([{ Config: blobName(ID) }]));
    }),
  );
  const { engine, directory } = await fakeEngine(t, (path, { headers }) => {
    if (path === `/images/${ID}/get`) return [200, exported];
    if (!path.startsWith(`/distribution/${REPOSITORY}@`)) return [404, {}];
    registry.logins.push(Buffer.from(String(headers['x-registry-auth'] ?? ''), 'base64').toString());
    return [registry.status, {}];
  });
  const [time, warnings] = [new FakeTime(), [] as string[]];
  const context = {
    engine,
    directories: { releases: directory },
    compose: { configFile: join(directory, 'config.json') },
    artifactPath: () => join(directory, 'images.json'),
    inBackground: (_: string, signal: AbortSignal, work: (stop: AbortSignal) => unknown) => work(signal),
    warn: (text: string) => warnings.push(text),
    clock: time.clock,
    timers: time,
  } as unknown as ComposeContext;
  const markers = imagePlaces(context).releasesOf('shop');
  await mkdir(markers, { recursive: true });
  await writeFile(join(markers, hexOf(digestBytes('release'))), '');
  await writeFile(join(directory, 'images.json'), JSON.stringify({ db: IMAGE, replica: IMAGE }));
  return { context, registry, time, warnings };
}

test('I10: only a registry’s refusal counts as a withdrawal, and only a served image ends one', async (t) => {
  const { context, registry, time } = await machineOf(t);
  const answers: string[] = [];
  for (const status of [500, 429, 404, 500, 200, 401, 200, 403]) {
    registry.status = status;
    answers.push(await askRegistry(context, IMAGE, t.signal));
    time.pass(24 * HOUR_MS);
  }
  assert.deepEqual(answers, ['unknown', 'unknown', 'gone', 'gone', 'served', 'gone', 'served', 'gone']);
});

test('a question carries the login of its own registry, and of no other', async (t) => {
  const { context, registry, time } = await machineOf(t);
  for (const host of ['other.example', 'registry.example']) {
    await writeFile(context.compose.configFile, JSON.stringify({ auths: { [host]: { auth: btoa('ada:a:b') } } }));
    await askRegistry(context, IMAGE, t.signal);
    time.pass(24 * HOUR_MS);
  }
  assert.deepEqual(registry.logins, ['', '{"username":"ada","password":"a:b"}']);
});

test('a digest that is the image’s own id counts as an origin only if the registry serves it', async (t) => {
  const { context, registry, time } = await machineOf(t);
  const hasOrigin = async (digest: string, status: number): Promise<boolean> => {
    registry.status = status;
    time.pass(24 * HOUR_MS);
    const image = { Id: ID, RepoDigests: [`${REPOSITORY}@${digest}`] } as EngineImage;
    return (await originOf(context, IMAGE.name, image, t.signal)) !== null;
  };
  assert.deepEqual(
    [await hasOrigin(ID, 200), await hasOrigin(ID, 500), await hasOrigin(ID, 404), await hasOrigin(MANIFEST, 404)],
    [true, false, false, true],
  );
});

test('the registry is asked once a day, and a withdrawn image is kept until it is served again', async (t) => {
  const { context, registry, time, warnings } = await machineOf(t);
  const [images, store] = [new ProjectImages(context), new ImageStore(imagePlaces(context).store)];
  const after = async (hours: number, status: number) => {
    registry.status = status;
    assert.equal(time.pending, hours === 0 ? 0 : 1, 'each round schedules the next');
    time.pass(hours * HOUR_MS);
    await images.updateStore();
    return { questions: registry.logins.length, isKept: store.has(ID), isInBackups: hasNoRegistry(context, IMAGE) };
  };
  assert.deepEqual(await after(0, 200), { questions: 1, isKept: false, isInBackups: false });
  assert.deepEqual(await after(23, 404), { questions: 1, isKept: false, isInBackups: false });
  assert.deepEqual(await after(3, 404), { questions: 2, isKept: true, isInBackups: true });
  assert.deepEqual(await after(27, 500), { questions: 3, isKept: true, isInBackups: true });
  assert.deepEqual(await after(27, 200), { questions: 4, isKept: false, isInBackups: false });
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /no longer serves the image of registry\.example\/acme\/db:1/);
  await images.close();
  assert.equal(time.pending, 0);
});
