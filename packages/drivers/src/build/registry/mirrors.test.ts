import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { digestBytes, ok } from '@idunn/kernel';
import { mirrorsIn, throughMirrors } from './mirrors.ts';

test('Docker’s mirrors are for Docker Hub, and Podman’s for their longest prefix', () => {
  const docker = { RegistryConfig: { Mirrors: ['https://a.test/', 'http://b.test:81/hub/'] } };
  assert.deepEqual(mirrorsIn(docker, 'docker.io/library/c'), [
    { repository: 'a.test/library/c', plain: 'never' },
    { repository: 'b.test:81/library/c', plain: 'always', apiPath: '/hub/v2' },
  ]);
  assert.deepEqual(mirrorsIn(docker, 'd.test/c'), []);
  const registries = {
    search: ['d.test'],
    'd.test': { Location: 'moved.test', Insecure: false, Mirrors: null },
    'd.test/e': { Location: 'd.test/e', Insecure: false, Mirrors: [{ Location: 'a.test/f', Insecure: true }] },
  };
  assert.deepEqual(mirrorsIn({ registries }, 'd.test/e/c'), [{ repository: 'a.test/f/c', plain: 'allowed' }]);
  assert.deepEqual(mirrorsIn({ registries }, 'd.test/ee'), [{ repository: 'moved.test/ee', plain: 'never' }]);
});

test('a mirror comes before the registry, and never gets the binding’s login', async () => {
  await using work = await mkdtempDisposable(join(tmpdir(), 'mirrors-'));
  const [mirrored, original, logins] = [digestBytes('a'), digestBytes('b'), new Set<unknown>()];
  await using mirror = createServer(({ url, headers }, response) => {
    logins.add(headers.authorization);
    if (url?.endsWith('/public')) response.writeHead(200, { 'docker-content-digest': mirrored }).end();
    else response.writeHead(401, { 'www-authenticate': 'Basic' }).end();
  });
  await once(mirror.listen(0, '127.0.0.1'), 'listening');
  const info = { RegistryConfig: { Mirrors: [`http://127.0.0.1:${(mirror.address() as AddressInfo).port}/`] } };
  await using engine = createServer((_, response) => void response.end(JSON.stringify(info)));
  const socket = join(work.path, 'engine.sock');
  await once(engine.listen(socket), 'listening');
  const origin = { digestOf: async () => ok(original), configOf: async () => ok({}) };
  const machine = { settings: {}, dockerConfig: join(work.path, 'none'), signal: new AbortController().signal };
  const access = { ...machine, repository: 'docker.io/acme/shop', access: 'pull', pair: 'ann:word' } as const;
  const images = await throughMirrors(origin, access, socket);
  assert.deepEqual([await images.digestOf('public'), await images.digestOf('private')], [ok(mirrored), ok(original)]);
  assert.deepEqual([...logins], [undefined]);
});
