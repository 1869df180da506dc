import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import type { MachineInvitation } from '@idunn/client';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { makeNetwork } from '../../../tests/e2e/lib/network.ts';
import { bootServer, type Server } from '../../../tests/e2e/lib/server.ts';
import { NODE } from '../../../tests/e2e/lib/set-up.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { inContainers } from '../drivers/containers.ts';
import { BINDING, type Stage, setStage } from '../drivers/stage.ts';
import { type Claim, claim } from '../proof.ts';

/** Where ghostlight runs. It is bound there, and not deployed yet. */
export interface Place {
  /** The daemon's server, which also has the repository. */
  readonly home: Server;
  /** The server that runs the service and its route. */
  readonly host: Server;
  readonly up: Stage['up'];
  /** What must hold in this place alone, at the end. */
  readonly lastClaim?: () => Promise<Claim>;
  /** The control group of a process that runs in this place. */
  readonly group: RegExp;
  /** The Node that `idunn exec` finds. */
  readonly node: string;
  /** The lines of a recipe that run this file of the artifact with these arguments. */
  readonly program: (path: string, args: string) => string;
}

const PACKAGED = {
  node: 'node',
  program: (path: string, args: string) => `path = "${path}"\ninterpreter = "node"\nargs = [${args}]`,
};

const AGENT = { user: 'ada', folder: '/home/ada/idunn-agent', directory: '/home/ada/idunn' };
const POWERS = ['route', 'secrets', 'backups', 'restore', 'migrations', 'exec'];

export const PLACES: Readonly<Record<string, (scope: Scope) => Promise<Place>>> = {
  async process(scope) {
    const { server, up } = await setStage(scope);
    return { ...PACKAGED, home: server, host: server, up, group: /\/idunn-main\.(?:service|scope)\// };
  },
  async systemd(scope) {
    const { server, up } = await setStage(scope, { tables: { workload: 'driver = "systemd"' } });
    return { ...PACKAGED, home: server, host: server, up, group: /\/idunn-main-act[^/]*\.service/ };
  },
  async container(scope) {
    const { drivers, environment } = await inContainers(scope);
    const { server, up } = await setStage(scope, drivers);
    return {
      home: server,
      host: server,
      up,
      group: /libpod/,
      node: process.execPath,
      program: (path, args) => `args = ["${process.execPath}", "{artifact:server}/${path}", ${args}]`,
      async lastClaim() {
        // The last incumbent may still drain.
        const left = await until(
          () => server.sh('podman ps --all --format "{{.State}} {{.Names}}"', { environment }),
          (text) => text.split('\n').length <= 2,
        );
        return claim('Podman holds one container, which runs', /^(?:Up|running).* idunn-/.test(left));
      },
    };
  },
  /** Two servers that share only a network and the repository. The agent runs as a user unit of an ordinary user. */
  async agent(scope) {
    const network = await makeNetwork(scope);
    const [homeCable, hostCable] = [network.socket(10), network.socket(11)];
    const repositories = await mkdtemp('/tmp/isrc-');
    scope.after(() => rm(repositories, { recursive: true, force: true }));
    const volumes = { '/opt/src': repositories };
    const [{ server: home, up }, host] = await Promise.all([
      setStage(scope, {
        server: { network: () => homeCable.connect(), volumes },
        prepare: async (server) => void (await server.sh('chmod a+rx /opt/src')),
        fleet: `[machines]\nlisten = "${homeCable.address}:7443"\nurl = "ws://${homeCable.address}:7443"`,
      }),
      bootServer(scope, { network: () => hostCable.connect(), volumes }),
    ]);
    await joinAsRaven(home, host);
    const binding = (await readFile(home.path(BINDING), 'utf8'))
      .replace(/^target = .*$/m, '$&\nnode = "raven"')
      // A booted test server has /proc/sys read-only, so only root can sandbox a build step there.
      .replace('"bubblewrap"', '"host-native"')
      .replaceAll(/^(?:alternate_)?user = .*\n/gm, '');
    await writeFile(home.path(BINDING), binding);
    return { ...PACKAGED, home, host, up, group: /\/idunn-main\.raven\.(?:service|scope)\// };
  },
};

async function joinAsRaven(home: Server, host: Server): Promise<void> {
  const { user, folder, directory } = AGENT;
  const copy = await home.sh('cd /root; idunn machine agent idunn-agent >&2; tar -c idunn-agent | base64');
  await host.sh(`useradd --create-home ${user}; install -d -m 700 -o ${user} /srv/ghostlight`);
  await host.sh(`loginctl enable-linger ${user}; systemctl start user@$(id -u ${user}).service`);
  const invitation = JSON.parse(await home.sh('idunn machine add raven --json')) as MachineInvitation;
  await host.sh(
    `base64 -d | tar -x -C /home/${user}
cat > ${folder}/agent.toml <<END
schema = "idunn.agent/v1"
targets = ["ghostlight"]
directory = "${directory}"
places = ["/srv/ghostlight"]
powers = ${JSON.stringify(POWERS)}
[programs]
node = "${NODE}"
END
export XDG_RUNTIME_DIR=/run/user/$(id -u)
${NODE} ${folder} join ${invitation.url} --code ${invitation.code}
${NODE} ${folder} install`,
    { user, input: copy },
  );
}
