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
