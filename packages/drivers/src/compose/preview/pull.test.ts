import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { imageName } from '@idunn/kernel/dockerfile';
import { ContainerEngine } from '../../runtime/containers/engine.ts';
import type { ImageWork } from '../images/call.ts';
import { type FakeAnswer, fakeEngine } from '../testing/fake-engine.ts';
import { obtainForPreview } from './pull.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

test('I11: of the engine’s images, a preview gets the public ones and those that the operator names', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'engine-'));
  await using server = createServer(({ url = '', method, headers }, response) => {
    assert.deepEqual([method, headers['x-registry-auth']], ['GET', undefined]);
    const repository = /\/images\/(.+):latest/.exec(url)?.[1];
    const RepoDigests = url.includes('built') ? [] : [`${repository}@${DIGEST}`];
    response.statusCode = /distribution.*private/.test(url) ? 403 : 200;
    response.end(JSON.stringify({ Id: DIGEST, RepoDigests, Config: {}, RootFS: {} }));
  });
  const socket = join(directory.path, 'socket');
  await once(server.listen(socket), 'listening');
  const work = { context: { engine: new ContainerEngine(socket) }, signal: new AbortController().signal } as ImageWork;
  const gets = async (name: string, ...named: string[]): Promise<boolean> =>
    (await obtainForPreview(work, imageName(name) ?? assert.fail(name), named)).ok;
  assert.equal(await gets('registry.example/acme/public'), true);
  assert.equal(await gets('registry.example/acme/private'), false);
  assert.equal(await gets('registry.example/acme/private', 'registry.example/acme'), true);
  assert.equal(await gets('registry.example:5000/public'), false);
  assert.equal(await gets('built'), false);
  assert.equal(await gets('localhost/idunn-compose/fleet/shop', 'localhost'), false);
});

test('a preview names a rate limit, and asks about each public digest only once', async (t) => {
  const [repository, answers] = ['registry.example/acme/limited', [] as FakeAnswer[]];
  let digest = DIGEST;
  const { engine } = await fakeEngine(t, (path) =>
    path.startsWith('/distribution/')
      ? (answers.shift() ?? [403, { message: 'denied' }])
      : [200, { Id: digest, RepoDigests: [`${repository}@${digest}`], Config: {}, RootFS: {} }],
  );
  const work = { context: { engine }, signal: t.signal } as ImageWork;
  const outcome = async (): Promise<string> => {
    const obtained = await obtainForPreview(work, imageName(repository) ?? assert.fail(), []);
    return obtained.ok ? 'obtained' : obtained.refusal.reason;
  };
  answers.push([500, { message: 'toomanyrequests: You have reached your pull rate limit.' }], [200, {}]);
  assert.match(await outcome(), /registry\.example limits anonymous requests \(429\)/);
  assert.deepEqual([await outcome(), await outcome()], ['obtained', 'obtained']);
  digest = `sha256:${'b'.repeat(64)}`;
  assert.match(await outcome(), /is not known as one.*denied/);
});
