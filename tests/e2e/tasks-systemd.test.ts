import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { test } from 'node:test';
import { PACKAGED, runManagedTasks, SOURCE } from './lib/managed-tasks.ts';
import { reusedServer } from './lib/reused-server.ts';
import { NO_SERVER } from './lib/server.ts';

const skip = NO_SERVER || (!existsSync('/usr/bin/bwrap') && 'bwrap is not installed');

test('migrations, exec, jobs and companions run as units of a dynamic user', { skip }, async (t) => {
  const server = await reusedServer();
  await mkdir(server.path(SOURCE), { recursive: true });
  await runManagedTasks(t, server, {
    ...PACKAGED,
    fleet: '',
    workload:
      'driver = "systemd"\nunit_namespace = "web"\n' +
      'mount = [{ source = "/usr/share", destination = "/srv/absent/share" }]',
    confinement: /Seccomp:\s+2\n.*\/web-.*\.service\n/,
    held: async () => (await server.sh(`systemctl list-units --all --no-legend 'web-*'`)).split('\n').filter(Boolean),
  });
});
