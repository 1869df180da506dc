import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { ok } from '@idunn/kernel';
import { engineBuild } from '../../build/dockerfile/engine-build.ts';
import { ContainerEngine, confined, engineSocket, tryContainers } from './index.ts';

/** Checks the version of each request as Docker does in daemon/server/middleware/version.go. */
async function startDocker(t: TestContext, least: string, most: string) {
  const directory = await mkdtemp('/tmp/iengine ');
  const socket = join(directory, 'docker.sock');
  const docker = {
    directory,
    socket,
    least,
    most,
    SecurityOptions: ['name=seccomp'],
    served: [] as string[],
    info: {},
    exit: 0,
    pings: 0,
  };
  const serve = async (request: IncomingMessage, answer: ServerResponse): Promise<void> => {
    const [, version = docker.most, path] = /^(?:\/v([\d.]+))?([^?]*)/.exec(request.url ?? '') ?? [];
    const body = await text(request);
    answer.setHeader('server', 'Docker/29.1.3 (linux)').setHeader('api-version', docker.most);
    if (version < docker.least || version > docker.most) {
      const message = `client version ${version} is too ${version < docker.least ? 'old' : 'new'}.`;
      return void answer.writeHead(400).end(JSON.stringify({ message }));
    }
    if (path === '/_ping') docker.pings++;
    else docker.served.push(`${version} ${path} ${body}`.trim());
    const answers: Record<string, unknown> = {
      info: { SecurityOptions: docker.SecurityOptions, ...docker.info },
      build: { aux: { ID: 'sha256:1' } },
      create: { Id: 'one' },
      wait: { StatusCode: docker.exit },
      ...(path?.startsWith('/images/') && { json: { Id: 'empty', Config: {}, RootFS: {} } }),
    };
    answer.end(JSON.stringify(answers[path?.split('/').at(-1) ?? ''] ?? []));
  };
  const server = createServer((request, answer) => void serve(request, answer)).listen(socket);
  await once(server, 'listening');
  t.after(() => rm(directory, { recursive: true }).then(() => void server.close()));
  return docker;
}

test('each call speaks a version that the engine has, also right after an upgrade to Docker 29', async (t) => {
  const docker = await startDocker(t, '1.12', '1.41');
  const engine = new ContainerEngine(docker.socket);
  assert.deepEqual(await engine.list({}), ok([]));
  Object.assign(docker, { least: '1.44', most: '1.52' });
  const built = await engineBuild(docker.socket, Readable.from(['context']), {}, t.signal, () => {});
  assert.partialDeepStrictEqual(built, ok({ id: 'sha256:1' }));
  assert.equal((await tryContainers(docker.socket)).kind, 'usable');
  assert.deepEqual(docker.served.slice(0, 3), ['1.41 /containers/json', '1.44 /build context', '1.44 /info']);
  assert.match(docker.served.join(), /idunn-probe-[\w-]+\/start/);
});

test('a read reuses the version, and is sent again if the engine was replaced by one without it', async (t) => {
  const docker = await startDocker(t, '1.12', '1.41');
  const engine = new ContainerEngine(docker.socket);
  await engine.list({});
  await engine.list({});
  assert.equal(docker.pings, 1);
  Object.assign(docker, { least: '1.44', most: '1.52' });
  assert.deepEqual(await engine.list({}), ok([]));
  assert.equal(docker.served.at(-1), '1.44 /containers/json');
});

test('an engine that shares no version with Idunn is refused with what to change', async (t) => {
  const docker = await startDocker(t, '1.50', '1.60');
  assert.match(JSON.stringify(await tryContainers(docker.socket)), /unusable.*min-api-version\W+1\.44/);
  Object.assign(docker, { least: '1.12', most: '1.40' });
  assert.match(JSON.stringify(await tryContainers(docker.socket)), /unusable.*needs Docker 20\.10/);
});

test('SELinux: a container with files of the machine has no label, and the trial says so', async (t) => {
  const mounts = [{ source: '/state', destination: '/data', writable: true }];
  const options = [mounts, []].map((given) => confined({ network: 'none', mounts: given, devices: [], limits: {} }));
  assert.deepEqual(
    options.map((one) => one['SecurityOpt']),
    [['no-new-privileges', 'label=disable'], ['no-new-privileges']],
  );
  const docker = await startDocker(t, '1.24', '1.41');
  assert.doesNotMatch(JSON.stringify(await tryContainers(docker.socket)), /SELinux/);
  docker.SecurityOptions.push('name=selinux');
  assert.match(JSON.stringify(await tryContainers(docker.socket)), /"usable".*SELinux is on, but does not confine/);
});

test('AppArmor: only Podman as root with crun runs containers unconfined, and the trial starts one', async (t) => {
  const docker = await startDocker(t, '1.24', '1.41');
  docker.SecurityOptions.push('name=apparmor');
  const podman = { BuildahVersion: '1.33.7', DefaultRuntime: 'crun', Rootless: false };
  for (const [info, ...more] of [
    [podman, 'apparmor=unconfined'],
    [{ ...podman, Rootless: true }],
    [{ ...podman, DefaultRuntime: 'runc' }],
    [{ ...podman, SecurityOptions: [] }],
    [{ DefaultRuntime: 'runc' }],
  ] as const) {
    Object.assign(docker, { info, served: [] });
    const trial = JSON.stringify(await tryContainers(docker.socket));
    assert.equal(/"usable".*does not confine/.test(trial), more.length > 0, trial);
    const options = /"SecurityOpt":(\[.*?\])/.exec(docker.served.join())?.[1];
    assert.equal(options, JSON.stringify(['no-new-privileges', 'label=disable', ...more]));
  }
  docker.exit = 71;
  assert.match(JSON.stringify(await tryContainers(docker.socket)), /unusable.*could not signal its own child/);
  assert.match(docker.served.at(-1) ?? '', /containers\/idunn-probe-[\w-]+$/, 'the container is removed');
});

const hasEngine = ['/run/podman/podman.sock', '/run/docker.sock'].some((socket) => existsSync(socket));

test('rootless Docker is found', { skip: hasEngine && 'this machine has an engine of its own' }, async (t) => {
  const { directory, socket } = await startDocker(t, '1.44', '1.52');
  assert.equal(engineSocket(undefined, directory), socket);
  assert.equal(engineSocket('/named.sock', directory), '/named.sock');
});

test('I11: Docker is asked each time whether it still maps root', async (t) => {
  const docker = await startDocker(t, '1.12', '1.41');
  const engine = new ContainerEngine(docker.socket);
  Object.assign(docker, { SecurityOptions: ['name=userns'], info: { DockerRootDir: '/var/lib/docker/231072.231072' } });
  assert.partialDeepStrictEqual(await engine.knownSecurity(), ok({ remap: { uid: 231_072 } }));
  Object.assign(docker, { SecurityOptions: [], info: {} });
  assert.partialDeepStrictEqual(await engine.knownSecurity(), ok({ remap: null }));
});
