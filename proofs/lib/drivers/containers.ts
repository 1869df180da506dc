import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { configurePodman, startPodmanIn, writeImageArchive } from '../../../tests/e2e/lib/podman.ts';
import type { Server } from '../../../tests/e2e/lib/server.ts';
import { type Drivers, REPOSITORY } from './stage.ts';

/** Ghostlight in containers of a Podman on the server. `environment` lets the command `podman` find that engine. */
export async function inContainers(scope: Pick<Scope, 'after'>) {
  // The server's disk is an overlay, and cannot carry Podman's.
  const home = await mkdtemp('/tmp/ipod-');
  scope.after(() => rm(home, { recursive: true, force: true }));
  const environment = await configurePodman(home);
  const drivers: Drivers = {
    server: { shared: [home], containers: true },
    prepare: (server) => runInImage(server, home, environment),
    fleet: `[containers]\nsocket = "${home}/api.sock"`,
    tables: { workload: 'driver = "container"' },
  };
  return { drivers, environment };
}

/** Starts Podman, gives it an image with Node, and makes ghostlight's recipe name that by its digest. */
async function runInImage(server: Server, home: string, environment: Readonly<Record<string, string>>): Promise<void> {
  const archive = join(home, 'node.tar');
  const id = await writeImageArchive(archive, { programs: [process.execPath] }, 'localhost/node:made');
  await startPodmanIn(server, home, environment);
  const digest = await server.sh(
    `podman load --quiet --input ${archive} >&2
     podman image inspect --format '{{.Digest}}' ${id}`,
    { environment },
  );
  const recipe = server.path(join(REPOSITORY, 'deployment/idunn/recipe.toml'));
  const service = `image = "localhost/node@${digest.trim()}"
entrypoint = ["${process.execPath}"]
args = ["{artifact:server}/src/main.js"]`;
  await writeFile(recipe, (await readFile(recipe, 'utf8')).replace(/artifact = "server"\n.*\ninterpreter.*/, service));
  await server.sh('git -c user.name=a -c user.email=a@b commit --quiet --all --message image', {
    directory: REPOSITORY,
  });
}
