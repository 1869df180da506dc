import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { serveMirror } from '../../../tests/e2e/lib/compose-host/mirror.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { type Minio, startMinio } from '../../../tests/e2e/lib/minio.ts';
import { makeNetwork, type WallSocket } from '../../../tests/e2e/lib/network.ts';
import { startPebble } from '../../../tests/e2e/lib/pebble.ts';
import { bootServer, type Server } from '../../../tests/e2e/lib/server.ts';
import { debianRoot } from '../bare-server/debian.ts';
import { type Internet, serveInternet } from '../bare-server/internet.ts';
import { type Laptop, makeLaptop, type Replies } from '../bare-server/laptop.ts';
import { DOCKER_FILES, installDocker } from './docker.ts';

/** What Idunn and Docker need, which spares each server a run of apt. It has no Node, Python or database client. */
const PACKAGES = [
  'acl',
  'bubblewrap',
  'ca-certificates',
  'git',
  'iproute2',
  'iptables',
  'libatomic1',
  'procps',
  'runc',
];

export interface Machine extends Server {
  readonly name: string;
  readonly address: string;
}

/** Three booted servers without Idunn, a bucket, a certificate authority, and a laptop with root's key. */
export interface World {
  readonly laptop: Laptop;
  readonly web1: Machine;
  readonly web2: Machine;
  readonly web3: Machine;
  readonly bucket: Minio;
  /** The root certificate of what the authority issues. */
  readonly authority: string;
  /** Changes a DNS record. Every domain points to web1 at first. */
  point(domain: string, machine: Machine): Promise<void>;
  addressOf(domain: string): string;
}

interface Site {
  readonly scope: Pick<Scope, 'after'>;
  readonly root: string;
  readonly laptop: Laptop;
  readonly internet: Internet;
  /** Docker Hub's stand-in, if the servers get Docker. */
  readonly mirror: string | null;
}

export async function makeWorld(scope: Pick<Scope, 'after'>, hasDocker: boolean): Promise<World> {
  const home = await mkdtemp('/tmp/igrow-');
  scope.after(() => rm(home, { recursive: true, force: true }));
  const network = await makeNetwork(scope);
  const [first, outside] = [network.socket(11), network.socket(2).address];
  const pebble = await startPebble(scope, { httpPort: 80, tlsPort: 443, address: first.address });
  const bucket = await startMinio(scope, { address: network.hub, port: 9_000, within: network.inHub });
  const site = {
    scope,
    root: await debianRoot('hosted', PACKAGES),
    laptop: await makeLaptop(home, repliesOf(bucket)),
    internet: await serveInternet(scope, outside, pebble, home),
    mirror: hasDocker ? await serveMirror(outside) : null,
  };
  const records = new Map<string, string>();
  return {
    laptop: site.laptop,
    web1: await boot(site, 'web1', first),
    web2: await boot(site, 'web2', network.socket(12)),
    web3: await boot(site, 'web3', network.socket(13)),
    bucket,
    authority: await pebble.root(),
    addressOf: (domain) => records.get(domain) ?? first.address,
    point(domain, { address }) {
      records.set(domain, address);
      return pebble.resolve(domain, address);
    },
  };
}

/** The user agrees to everything but installing Docker, and knows the bucket's key. */
function repliesOf({ key }: Minio): Replies {
  return {
    questions: /(?:Install that now\? )?\[y\/n\]|Type ["“][^"”]+["”]|access key id[^\n]*: |secret access key[^\n]*: /gi,
    to(question) {
      if (question.startsWith('Install')) return 'n';
      if (question.startsWith('[')) return 'y';
      if (/^type/i.test(question)) return question.slice('Type "'.length, -1);
      return /^secret/i.test(question) ? key.secretAccessKey : key.accessKeyId;
    },
  };
}

async function boot(site: Site, name: string, socket: WallSocket): Promise<Machine> {
  const { scope, root, laptop, internet, mirror } = site;
  // The server's disk is an overlay, and cannot carry further ones.
  const volumes = { '/var/lib/docker': join(laptop.home, `docker-${name}`) };
  await mkdir(volumes['/var/lib/docker']);
  const server = await bootServer(scope, {
    root,
    hostname: name,
    idunn: false,
    network: () => socket.connect(),
    ...(mirror !== null && { containers: true, volumes, shared: [DOCKER_FILES] }),
  });
  await writeFile(server.path('/etc/hosts'), `127.0.0.1 localhost\n127.0.1.1 ${name}\n${internet.hosts}\n`);
  await writeFile(server.path('/usr/local/share/ca-certificates/internet.crt'), internet.certificate);
  await server.sh('update-ca-certificates; mkdir -p /root/.ssh; cat > /root/.ssh/authorized_keys', {
    input: laptop.publicKey,
  });
  if (mirror !== null) await installDocker(server, mirror);
  await laptop.know(name, socket.address, server);
  return {
    ...server,
    name,
    address: socket.address,
    async powerOff() {
      // A machine without power closes no connection.
      await socket.plug(false);
      await server.powerOff();
    },
  };
}
