import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { test } from 'node:test';
import { APP, runManagedTasks, SOURCE } from './lib/managed-tasks.ts';
import { configurePodman, NO_PODMAN, startPodmanIn, writeImageArchive } from './lib/podman.ts';
import { bootServer, NO_SERVER } from './lib/server.ts';

test('migrations, exec, jobs and companions run in containers', { skip: NO_SERVER || NO_PODMAN }, async (t) => {
  // The server's disk is an overlay, and cannot carry Podman's.
  const home = await mkdtemp('/tmp/ipod-');
  const environment = await configurePodman(home);
  const server = await bootServer(t, { network: 'own', shared: [home], containers: true });
  t.after(() => rm(home, { recursive: true, force: true }));
  await startPodmanIn(server, home, environment);
  await mkdir(server.path(SOURCE), { recursive: true });
  await writeImageArchive(`${home}/app.tar`, {
    programs: ['/usr/bin/perl', '/usr/bin/stty'],
    files: { '/usr/bin/app': APP },
    config: { Entrypoint: ['app'] },
  });
  await server.sh(`mv ${home}/app.tar ${SOURCE}`);
  await runManagedTasks(t, server, {
    fleet: `[containers]\nsocket = "${home}/api.sock"`,
    workload: 'driver = "container"\nuser = "keeper"',
    service: '[[artifact]]\nid = "app"\nkind = "file"\npath = "app.tar"\n[service]\nimage = { artifact = "app" }',
    task: (...args) => `args = ${JSON.stringify(['app', ...args])}`,
    probe: { argv: ['app'], scratch: '/tmp' },
    confinement: /Seccomp:\s+2/,
    held: async () => (await server.sh('podman ps --all --quiet', { environment })).split('\n').filter(Boolean),
  });
});
