import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { confined } from './confined.ts';
import { ContainerEngine } from './engine.ts';

test('I11: the owner of the socket is root in a container only if the engine says that it is rootless', async () => {
  await using work = await mkdtempDisposable('/tmp/iengine-');
  const socket = join(work.path, 'api.sock');
  const SecurityOptions = ['name=seccomp'];
  await using server = createServer((_, answer) => answer.end(JSON.stringify({ SecurityOptions }))).listen(socket);
  await once(server, 'listening');
  const uid = process.getuid?.() ?? 0;
  const engine = new ContainerEngine(socket);
  assert.deepEqual(await engine.userOf({ uid, gid: 7 }), ok(`${uid}:7`));
  SecurityOptions.push('name=rootless');
  assert.deepEqual(await engine.userOf({ uid, gid: 7 }), ok('0:0'));
  assert.deepEqual(await engine.userOf({ uid: uid + 1, gid: 7 }), ok(`${uid + 1}:7`));
});

test('I11: a path that Podman would read as options never reaches the engine', async () => {
  await using work = await mkdtempDisposable('/tmp/iengine-');
  const engine = new ContainerEngine(join(work.path, 'missing.sock'));
  const create = async (source: string, destination: string, scratch = '/tmp'): Promise<string> => {
    const mounts = [{ source, destination, writable: true }];
    const HostConfig = { ...confined({ network: 'none', mounts, devices: [], limits: {} }), Tmpfs: { [scratch]: '' } };
    const spec = { Image: '', Env: [], User: '', Labels: {}, Healthcheck: { Test: ['NONE'] }, HostConfig } as const;
    const made = await engine.create('one', spec);
    return made.ok ? 'made' : made.refusal.code;
  };
  assert.equal(await create('/a b', '/data'), 'container-engine-unreachable');
  assert.equal(await create('/a', '/data,source=/b'), 'container-path-unusable');
  assert.equal(await create('/a,U', '/data'), 'container-path-unusable');
  assert.equal(await create('/a', '/data', '/b:suid'), 'container-path-unusable');
});
