import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type Client, createClient } from '@idunn/client';
import type { Scope } from './fleet.ts';
import { type Minio, NO_MINIO, startMinio } from './minio.ts';
import { makeNetwork, type Network } from './network.ts';
import { bootServer, NO_SERVER, type Server } from './server.ts';

/** Why no region can be built here; `false` when one can. */
export const NO_REGION = NO_SERVER || NO_MINIO || whyNot();

/** On every host: turns the named host off, and prints what `[region.end]` asks for. */
export const POWER_OFF = '/usr/local/bin/power-off';
/** On every host: the bucket's key. */
export const CREDENTIALS = '/root/bucket-key';

/** A booted machine with `idunn`, a boot id and a network namespace of its own. */
export interface Host extends Server {
  readonly name: string;
  readonly address: string;
  isOn(): boolean;
  /** The API of the fleet that `idunn setup` makes for root. Ask again after a boot. */
  client(): Client;
  /** Pulls or plugs its cable. */
  plug(isPlugged: boolean): Promise<void>;
  /** Cuts it off from the bucket alone, or lets it through again. A boot ends the cut. */
  cutFromBucket(isCut: boolean): Promise<void>;
  /** The same for another host. */
  cutFrom(other: Host, isCut: boolean): Promise<void>;
}

/** Hosts on a private network without a way out, around one MinIO. Nothing of Idunn is set up on them. */
export interface RegionFixture {
  readonly hosts: readonly Host[];
  readonly minio: Minio;
  readonly network: Network;
  /** Hosts that `POWER_OFF` was asked to turn off, in order. */
  readonly switched: readonly string[];
  host(name: string): Host;
}

interface RegionFixtureOptions {
  readonly containers?: boolean;
  /** Makes the directory that holds a host's data and Idunn's files. What it adds to `scope` ends after that host. */
  readonly diskOf?: (name: string, scope: Pick<Scope, 'after'>) => Promise<string>;
}

/** `powerOff` of a host pulls the cable first: a machine without power closes no connection. */
export async function makeRegionFixture(
  owner: Pick<Scope, 'after'>,
  names: readonly string[],
  { containers = false, diskOf }: RegionFixtureOptions = {},
): Promise<RegionFixture> {
  // A test runs its hooks in the order of their making, and the hosts must end before their disks.
  const ends = new AsyncDisposableStack();
  owner.after(() => ends.disposeAsync());
  const scope = { after: (end: () => Promise<void>): void => ends.defer(end) };
  const work = await mkdtemp('/tmp/isite-');
  scope.after(() => rm(work, { recursive: true, force: true }));
  await chmod(work, 0o755);
  await mkdir(join(work, 'switch'));
  const network = await makeNetwork(scope);
  const [minio, ...hosts] = await Promise.all([
    startMinio(scope, { address: network.hub, port: 9_000, within: network.inHub }),
    ...names.map(async (name, index) => {
      const disk = (await diskOf?.(name, scope)) ?? join(work, name);
      return bootHost(scope, { work, disk, network, name, number: 11 + index, containers });
    }),
  ]);
  for (const one of hosts) await copyFile(minio.credentialsFile, one.path(CREDENTIALS));
  const host = (name: string): Host => {
    const found = hosts.find((one) => one.name === name);
    if (found === undefined) throw new Error(`there is no host ${name}`);
    return found;
  };
  const switched: string[] = [];
  const powerSwitch = createServer((asker) => {
    asker.on('error', () => undefined);
    createInterface(asker).once('line', (machine) => {
      switched.push(machine);
      const off = names.includes(machine) ? host(machine).powerOff() : Promise.reject(new Error('no such host'));
      off.then(
        () => asker.end(`${JSON.stringify({ machine, state: 'off' })}\n`),
        () => asker.destroy(),
      );
    });
  }).listen(join(work, 'switch/socket'));
  await once(powerSwitch, 'listening');
  scope.after(async () => void powerSwitch.close());
  return { hosts, minio, network, switched, host };
}

const powerOffProgram = (socket: string): string => `#!/usr/bin/python3
import socket, sys
switch = socket.socket(socket.AF_UNIX)
switch.connect(${JSON.stringify(socket)})
switch.sendall(sys.argv[1].encode() + b"\\n")
print(switch.makefile().read(), end="")
`;

interface HostPlace {
  readonly work: string;
  readonly disk: string;
  readonly network: Network;
  readonly name: string;
  readonly number: number;
  /** It can run a Docker. */
  readonly containers: boolean;
}

async function bootHost(
  scope: Pick<Scope, 'after'>,
  { work, disk, network, name, number, containers }: HostPlace,
): Promise<Host> {
  const socket = network.socket(number);
  // Databases and their copies may be larger than memory.
  const volumes = {
    '/srv': join(disk, 'srv'),
    '/var/lib/idunn': join(disk, 'lib'),
    '/var/cache/idunn': join(disk, 'cache'),
    ...(containers && { '/var/lib/docker': join(work, name, 'docker'), '/var/lib/idunn-agent': join(disk, 'agent') }),
  };
  for (const directory of Object.values(volumes)) await mkdir(directory, { recursive: true, mode: 0o755 });
  const shared = [join(work, 'switch')];
  const options = { network: () => socket.connect(), volumes, shared, hostname: name };
  const server = await bootServer(scope, { ...options, ...(containers && { containers }) });
  await writeFile(server.path(POWER_OFF), powerOffProgram(join(work, 'switch/socket')), { mode: 0o755 });
  let isOn = true;
  // One change of power at a time: the switch and the test may ask at once.
  let power: Promise<unknown> = Promise.resolve();
  const inTurn = (change: () => Promise<void>): Promise<void> => {
    const changed = power.then(change);
    power = changed.catch(() => undefined);
    return changed;
  };
  const cutPower = async (): Promise<void> => {
    isOn = false;
    await socket.plug(false);
    await server.powerOff();
  };
  return {
    ...server,
    name,
    address: socket.address,
    isOn: () => isOn,
    client: () => createClient(server.path('/run/idunn/main/operator.sock')),
    plug: (isPlugged) => socket.plug(isPlugged),
    cutFromBucket: (isCut) => socket.block(network.hub, isCut),
    cutFrom: (other, isCut) => socket.block(other.address, isCut),
    powerOff: () => inTurn(cutPower),
    reboot: (how = 'orderly') =>
      inTurn(async () => {
        if (how === 'power-cut') await cutPower();
        await server.reboot(how);
        isOn = true;
      }),
  };
}

function whyNot(): string | false {
  const hasIp = ['/usr/sbin/ip', '/usr/bin/ip', '/sbin/ip'].some((file) => existsSync(file));
  return hasIp ? !existsSync('/usr/bin/python3') && 'python3 is not installed' : 'ip is not installed';
}
