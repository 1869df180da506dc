import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { configurePodman, NO_PODMAN, writeImageArchive } from '../tests/e2e/lib/podman.ts';
import { NO_SERVER, type Server } from '../tests/e2e/lib/server.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { REPOSITORY, setStage } from './lib/drivers/stage.ts';
import { deployUnderLoad } from './lib/drivers/under-load.ts';
import { claim, type Proof } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

export const proof: Proof = {
  name: 'podman',
  promise: 'With each activation in a container of Podman, deploying under load fails no request and loses no write.',
  skip: NO_SERVER || NO_PODMAN,
  run: (run) =>
    withScope(async (scope) => {
      // The server's disk is an overlay, and cannot carry Podman's.
      const home = await mkdtemp('/tmp/ipod-');
      scope.after(() => rm(home, { recursive: true, force: true }));
      const environment = await configurePodman(home);
      const stage = await setStage(scope, {
        server: { shared: [home], containers: true },
        prepare: (server) => runInImage(server, home, environment),
        fleet: `[containers]\nsocket = "${home}/api.sock"`,
        tables: { workload: 'driver = "container"' },
      });
      const { figures, claims } = await deployUnderLoad(scope, stage, run);
      // The last incumbent may still drain.
      const left = await until(
        () => stage.server.sh('podman ps --all --format "{{.State}} {{.Names}}"', { environment }),
        (text) => text.split('\n').length <= 2,
      );
      return {
        figures,
        claims: [...claims, claim('Podman holds one container, which runs', /^(?:Up|running).* idunn-/.test(left))],
      };
    }),
};

/** Starts Podman, gives it an image with Node, and makes ghostlight's recipe name that by its digest. */
async function runInImage(server: Server, home: string, environment: Readonly<Record<string, string>>): Promise<void> {
  const archive = join(home, 'node.tar');
  const id = await writeImageArchive(archive, { programs: [process.execPath] }, 'localhost/node:made');
  const variables = Object.keys(environment).map((name) => `--setenv=${name}`);
  const digest = await server.sh(
    `systemd-run --quiet --unit=engine -p Delegate=yes -p KillMode=process ${variables.join(' ')} \\
       podman system service --time=0 unix://${home}/api.sock
     podman load --quiet --input ${archive} >&2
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
