import { mkdir } from 'node:fs/promises';
import { test } from 'node:test';
import { PACKAGED, runManagedTasks, SOURCE } from './lib/managed-tasks.ts';
import { api, asOperator, NO_NOMAD, NOMAD_TABLE } from './lib/nomad.ts';
import { reusedServer } from './lib/reused-server.ts';
import { NO_SERVER } from './lib/server.ts';

test('migrations, exec, jobs and companions run under Nomad', { skip: NO_SERVER || NO_NOMAD }, async (t) => {
  const server = await reusedServer({ nomad: true });
  await mkdir(server.path(SOURCE), { recursive: true });
  await runManagedTasks(t, server, {
    ...PACKAGED,
    mount: 'storage',
    fleet: NOMAD_TABLE,
    workload: 'driver = "nomad"\nuser = "keeper"',
    // raw_exec confines nothing, so a migration runs in Idunn's sandbox.
    confinement: /0::.*idunn/,
    held: async () => (JSON.parse(await asOperator(server, api('jobs'))) as { ID: string }[]).map(({ ID }) => ID),
  });
});
