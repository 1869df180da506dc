import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { fleetText } from '@idunn/init';
import { freePort } from '@idunn/router/testing';
import { IDUNN } from '../e2e/lib/fleet.ts';
import { followGuide, readerHomes } from '../e2e/lib/guide.ts';
import { NO_PODMAN, startPodman } from '../e2e/lib/podman.ts';
import { removeCreatedUsers } from '../e2e/lib/users.ts';
import { eventually } from './lib/admin.ts';
import { enterCluster } from './lib/enter.ts';
import { baseImage } from './lib/images.ts';
import { REGISTRY } from './lib/layout.ts';
import { makeNamespace } from './lib/namespace.ts';
import { sampleProgram } from './lib/sample.ts';
import { startTraefik, visit } from './lib/traffic.ts';

const skip = (await enterCluster()) || NO_PODMAN;

const DOCKERFILE = `FROM base:1
COPY serve.pl /app/
EXPOSE 3000
HEALTHCHECK CMD curl --fail http://localhost:3000/health
CMD ["perl", "/app/serve.pl", "3000"]
`;

test('the guide moves a Dockerfile’s service to a cluster by one line, and back', { skip }, async (t) => {
  const reader = await (await readerHomes(t))();
  const { home, source, fleet } = reader;
  const [namespace, podman, port] = [await makeNamespace(t), await startPodman(t, REGISTRY), await freePort()];
  const ingress = await startTraefik(t, namespace);
  await baseImage();
  await writeFile(join(source, 'Dockerfile'), DOCKERFILE);
  await writeFile(join(source, 'serve.pl'), sampleProgram('one'));
  for (const words of ['init --initial-branch=main', 'add .', 'commit -m Web']) {
    execFileSync('git', words.split(' '), { cwd: source, env: { ...process.env, HOME: home } });
  }
  const ofTest = `[containers]\nsocket = "${podman.socket}"\n[registry]\nplain_http = ["${REGISTRY}"]\n`;
  t.after(() => removeCreatedUsers(namespace.name));
  await mkdir(fleet);
  await writeFile(join(fleet, 'fleet.toml'), fleetText(namespace.name, 'run') + ofTest);
  await copyFile(namespace.kubeconfig, join(fleet, 'prod.kubeconfig'));

  async function refusesWrongKubeconfig(): Promise<void> {
    await writeFile(join(fleet, 'prod.kubeconfig'), '{}');
    const planned = promisify(execFile)(process.execPath, [IDUNN, '--fleet', fleet, 'plan', 'web'], {
      env: { ...process.env, HOME: home },
    });
    await assert.rejects(planned, /web cannot move to prod/);
    await copyFile(namespace.kubeconfig, join(fleet, 'prod.kubeconfig'));
  }

  const places: string[] = [];
  await followGuide('cluster', reader, {
    isPatient: true,
    replace: {
      '8100': String(port),
      shop: namespace.name,
      'registry.example.org': REGISTRY,
      'http://www.example.org': `--header "host: www.example.org" ${ingress}`,
    },
    async after([, command]) {
      if (command === 'plan') await refusesWrongKubeconfig();
      if (command !== 'up') return;
      const local = await visit(`http://127.0.0.1:${port}`, { host: 'www.example.org' });
      places.push(local.body.startsWith('one ') ? 'server' : 'cluster');
      if (places.at(-1) === 'server') return assert.deepEqual(await namespace.pods(), []);
      const url = await namespace.serviceUrl('web');
      await eventually(
        () => visit(url, { timeoutMs: 2_000 }),
        ({ body }) => body.startsWith('one '),
      );
    },
  });
  assert.deepEqual(places, ['server', 'cluster', 'cluster', 'server']);
});
