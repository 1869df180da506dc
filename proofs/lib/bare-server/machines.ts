import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { makeNetwork } from '../../../tests/e2e/lib/network.ts';
import { NO_PEBBLE, startPebble } from '../../../tests/e2e/lib/pebble.ts';
import { bootServer, NO_SERVER, type Server } from '../../../tests/e2e/lib/server.ts';
import { DEBOOTSTRAP, debianRoot } from './debian.ts';
import { serveInternet } from './internet.ts';
import { type Laptop, makeLaptop, type Replies } from './laptop.ts';

const MISSING = [DEBOOTSTRAP, '/usr/bin/script', '/usr/bin/ssh', '/usr/bin/curl'].find(
  (program) => !existsSync(program),
);
export const NO_BARE_WORLD = NO_SERVER || NO_PEBBLE || (MISSING !== undefined && `${MISSING} is not installed`);
const PASSWORD = 'correct horse';

/** The user agrees to everything but Docker, which these apps do not need. */
const REPLIES: Replies = {
  questions: /\[y\/N\]|Install that now\? \[Y\/n\]|password for ada:/g,
  to: (question) => (question === '[y/N]' ? 'y' : question.endsWith('[Y/n]') ? 'n' : PASSWORD),
};

export interface BareWorld extends Laptop {
  readonly server: Server;
  readonly address: string;
  /** The root certificate of what the authority issues. */
  readonly authority: string;
}

/** A Debian with only sshd and sudo, and a laptop with the key of root and ada. Her sudo has a password. */
export async function makeBareWorld(scope: Pick<Scope, 'after'>, groups: readonly string[] = []): Promise<BareWorld> {
  const home = await mkdtemp('/tmp/ibare-');
  scope.after(() => rm(home, { recursive: true, force: true }));
  const socket = (await makeNetwork(scope)).socket(10);
  const { address } = socket;
  const pebble = await startPebble(scope, { httpPort: 80, tlsPort: 443, address });
  const internet = await serveInternet(scope, address.replace(/\d+$/, '2'), pebble, home);
  const options = { root: await debianRoot('bare'), groups, hostname: 'server', idunn: false };
  const server = await bootServer(scope, { ...options, network: () => socket.connect() });

  const laptop = await makeLaptop(home, REPLIES);
  await writeFile(server.path('/etc/hosts'), `127.0.0.1 localhost server\n${internet.hosts}\n`);
  await server.sh(
    `useradd --create-home --shell /bin/bash --groups sudo ada; echo 'ada:${PASSWORD}' | chpasswd
    mkdir -p /usr/local/share/ca-certificates /root/.ssh /home/ada/.ssh
    echo "$CERTIFICATE" > /usr/local/share/ca-certificates/internet.crt
    tee /root/.ssh/authorized_keys > /home/ada/.ssh/authorized_keys`,
    { input: laptop.publicKey, environment: { CERTIFICATE: internet.certificate } },
  );
  await laptop.know('server.example.org', address, server);
  const authority = await pebble.root();
  await writeFile(join(home, 'authority.pem'), authority);
  await writeFile(join(home, '.curlrc'), `cacert = ${home}/authority.pem\nconnect-to = "::${address}:"\n`);
  return { ...laptop, server, address, authority };
}
