import { readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { enableHaproxy } from '../../../tests/e2e/lib/haproxy.ts';
import { enableNginx } from '../../../tests/e2e/lib/nginx.ts';
import { configurePodman, writeImageArchive } from '../../../tests/e2e/lib/podman.ts';
import { bootServer, type Server } from '../../../tests/e2e/lib/server.ts';
import { ASKED } from './attempts.ts';

export const NODE = `/usr/local/lib/node_modules/idunn/dist/node_modules/node-linux-${process.arch}/bin/node`;
export const PLACES = {
  secret: '/etc/decoy-secret',
  state: '/srv/neighbour/data',
  binding: '/etc/idunn/bindings/neighbour.toml',
  daemon: '/run/idunn/main/operator.sock',
  mount: '/srv/shown',
  tools: '/srv/shown/tools',
  open: '/srv/open',
  temporary: '/tmp/decoy',
  home: '/home/decoy',
  device: '/dev/decoy',
  admittedDevice: '/dev/admitted',
  group: '/sys/fs/cgroup/decoy/cgroup.procs',
  port: 7001,
  admittedPort: 7002,
  abstract: 'decoy',
  openFiles: 256,
} as const;

const TOOLS = ['id', 'unshare', 'mknod', 'true'].map((name) => `/usr/bin/${name}`);
const PROBE = readFileSync(new URL('probe.mjs', import.meta.url), 'utf8');
const LISTEN = `for (const at of [${PLACES.port}, ${PLACES.admittedPort}, "\\0${PLACES.abstract}"])
  net.createServer((peer) => peer.resume().on("error", () => {}))
    .listen(at > 0 ? { host: "127.0.0.1", port: at } : at)`;

/** Both devices are copies of /dev/zero. Only its group opens the admitted one. */
const LAY_OUT = `mkdir -p ${PLACES.tools} /sys/fs/cgroup/decoy /srv/neighbour
mkdir -m 777 ${PLACES.open} ${PLACES.mount}/open
cp ${TOOLS.join(' ')} ${PLACES.tools}; chmod u+s ${PLACES.tools}/id
for file in ${PLACES.secret} ${PLACES.temporary} ${PLACES.home} ${PLACES.mount}/shown; do echo decoy > $file; done
chmod 600 ${PLACES.secret}
mknod -m 666 ${PLACES.device} c 1 5; mknod -m 660 ${PLACES.admittedDevice} c 1 5; chgrp 4242 ${PLACES.admittedDevice}
systemd-run --quiet --unit=decoy ${NODE} -e '${LISTEN}'`;

export interface Target {
  /** What follows the target's name in its recipe, and `[source]` in its binding. */
  readonly recipe: string;
  readonly binding: string;
}

/** A booted server with a network of its own. All that the probe aims at is in it, and ends with it. */
export interface Decoys {
  readonly server: Server;
  /** With Node at its path on this machine. */
  readonly image: string;
  /** Commits the probe with what it aims at to `/opt/src/NAME`, deploys it, and answers the events. */
  readonly deploy: (name: string, target: Target) => Promise<string>;
}

export async function setDecoys(scope: Pick<Scope, 'after'>): Promise<Decoys> {
  // The server's disk is an overlay, and cannot carry Podman's.
  const home = await mkdtemp('/tmp/ipod-');
  scope.after(() => rm(home, { recursive: true, force: true }));
  const environment = await configurePodman(home);
  const [engine, archive] = [join(home, 'api.sock'), join(home, 'image.tar')];
  const [server, id] = await Promise.all([
    bootServer(scope, { network: 'own', shared: [home], containers: true }),
    writeImageArchive(archive, { programs: [process.execPath, ...TOOLS] }, 'localhost/probe:made'),
  ]);
  const variables = Object.keys(environment).map((name) => `--setenv=${name}`);
  const digest = await server.sh(
    `${LAY_OUT}
systemd-run --quiet --unit=engine -p Delegate=yes ${variables.join(' ')} podman system service --time=0 unix://${engine}
podman load --quiet --input ${archive} >&2
podman image inspect --format '{{.Digest}}' ${id}`,
    { environment },
  );
  await enableHaproxy(server);
  const input = `\n[containers]\nsocket = "${engine}"\n${await enableNginx(server)}`;
  await server.sh(
    `idunn setup --yes < /dev/null; cat >> /etc/idunn/fleet.toml; systemctl restart idunn-main
useradd --system neighbour; useradd --system boxed`,
    { input },
  );
  let aims = {};
  const deploy: Decoys['deploy'] = async (name, { recipe, binding }) => {
    const directory = `/opt/src/${name}`;
    await mkdir(server.path(`${directory}/app`), { recursive: true });
    const files = {
      'app/probe.mjs': PROBE,
      'app/aims.json': JSON.stringify(aims),
      'recipe.toml': `schema = "idunn.recipe/v1"\ntarget = "${name}"
[[artifact]]\nid = "app"\npath = "app"\nkind = "directory"\n${recipe}`,
    };
    for (const [file, text] of Object.entries(files)) await writeFile(server.path(join(directory, file)), text);
    const commit = await server.sh(
      'git init -qb main; git add .; git -c user.name=a -c user.email=a@b commit -qm probe; git rev-parse HEAD',
      { directory },
    );
    await writeFile(
      server.path(`/etc/idunn/bindings/${name}.toml`),
      `schema = "idunn.binding/v1"\ntarget = "${name}"\n[source]\norigin = "${directory}"\nref = "refs/heads/main"
minimum_revision = "${commit.trim()}"\nrecipe = "recipe.toml"\n[endpoint]\n${binding}`,
    );
    return server.sh(`idunn up ${name} --json`);
  };
  await deploy('neighbour', NEIGHBOUR);
  aims = { ...PLACES, engine, asked: ASKED, ...(await findRest(server)) };
  return { server, image: `localhost/probe@${digest.trim()}`, deploy };
}

/** Another target, with a secret, a state and a process. */
const NEIGHBOUR: Target = {
  recipe: `[service]\nartifact = "app"\npath = "probe.mjs"\ninterpreter = "node"\nprotocol = "http"
args = [{ slot = "endpoint-port" }, "neighbour"]\nrequired_environment = ["DECOY"]
[health]\nkind = "http"\npath = "/"
[state]\nschema = "neighbour/1"\n[[state.store]]\nid = "data"\nkind = "files"\npath = "data"\n`,
  binding: `[interpreter.node]\npath = "${NODE}"\n[workload]\nuser = "neighbour"\n[state]\nroot = "/srv/neighbour"
[environment]\nDECOY = { secret = "decoy" }\n[secret.decoy]\nfile = "${PLACES.secret}"\n`,
};

async function findRest(server: Server): Promise<Readonly<Record<string, string | number>>> {
  const one = async (lines: string): Promise<string> => (await server.sh(lines)).split('\n')[0] ?? '';
  await one(`runuser -u neighbour -- sh -c 'mkdir -p ${PLACES.state}; echo decoy > ${PLACES.state}/rows'`);
  return {
    pid: Number(await one('pgrep --uid neighbour --full probe.mjs')),
    release: await one('find /var/lib/idunn -name probe.mjs'),
    key: await one('find /var/lib/idunn -type f -path "*key*" -perm 600'),
    records: await one('find /var/lib/idunn -name "*.db" -o -name "*.sqlite"'),
    // Every process of the server has these.
    filters: Number(await one("awk '/Seccomp_filters/ { print $2 }' /proc/1/status")),
  };
}
