import { execFile, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import type { Scope } from './fleet.ts';

/** A frame for this address reaches nobody, and nobody says so. */
const NOWHERE = '02:00:00:00:00:ff';

/** A private network without a way out: a bridge in a namespace of its own, which this process reaches as a client. */
export interface Network {
  /** The address of the bridge's namespace. */
  readonly hub: string;
  /** Words that run a program there. */
  readonly inHub: readonly string[];
  /** A place for one machine, at the address that ends in `number`. */
  socket(number: number): WallSocket;
}

export interface WallSocket {
  readonly address: string;
  /** A fresh namespace on the bridge, in the place of the last one; answers its path. */
  connect(): Promise<string>;
  /** Pulls or plugs the cable. Packets are dropped without a word. */
  plug(isPlugged: boolean): Promise<void>;
  /** Drops what the machine sends to one address, or lets it through again. */
  block(address: string, isBlocked: boolean): Promise<void>;
}

export async function makeNetwork(scope: Pick<Scope, 'after'>): Promise<Network> {
  const hub = await makeNamespace(scope);
  const id = randomInt(50 * 256);
  const at = (number: number): string => `10.${200 + (id >> 8)}.${id & 255}.${number}`;
  const mac = (number: number): string => `02:00:00:00:01:${number.toString(16).padStart(2, '0')}`;
  await ip(hub, [
    'link set lo up',
    `link add br0 address ${mac(1)} type bridge`,
    `addr add ${at(1)}/24 dev br0`,
    'link set br0 up',
  ]);
  // The pair goes with the hub's namespace.
  const client = `idunn${id}`;
  await ip(null, [
    `link add ${client} type veth peer name client netns ${hub.pid}`,
    // Routes stand in for an address. Chromium, in another test, cancels its requests when an address changes.
    ...(existsSync('/proc/sys/net/ipv6') ? [`link set ${client} addrgenmode none`] : []),
    `link set ${client} up`,
    `route add local ${at(2)} dev ${client}`,
    `route add ${at(0)}/24 dev ${client} src ${at(2)}`,
  ]);
  await ip(hub, ['link set client master br0 up']);
  return {
    hub: at(1),
    inHub: hub.enter,
    socket(number) {
      const port = `port${number}`;
      let machine: Namespace | null = null;
      return {
        address: at(number),
        async connect() {
          if (machine !== null) await ip(hub, [`link delete ${port}`]);
          await machine?.end();
          machine = await makeNamespace(scope);
          const pair = `link add ${port} type veth peer name eth0 address ${mac(number)} netns ${machine.pid}`;
          await ip(hub, [pair, `link set ${port} master br0 up`]);
          await ip(machine, ['link set lo up', `addr add ${at(number)}/24 dev eth0`, 'link set eth0 up']);
          return `/proc/${machine.pid}/ns/net`;
        },
        plug: (isPlugged) => ip(hub, [`link set ${port} ${isPlugged ? 'master br0' : 'nomaster'}`]),
        async block(address, isBlocked) {
          if (machine === null) return;
          await ip(machine, [`neigh replace ${address} dev eth0 lladdr ${NOWHERE} nud permanent`]);
          if (!isBlocked) await ip(machine, [`neigh delete ${address} dev eth0`]);
        },
      };
    },
  };
}

interface Namespace {
  readonly pid: number;
  readonly enter: readonly string[];
  end(): Promise<void>;
}

/** It is held by a process that ends with its input, so also when this one is killed. */
export async function makeNamespace(scope: Pick<Scope, 'after'>): Promise<Namespace> {
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat'], { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(holder, 'exit');
  const end = async (): Promise<void> => {
    holder.stdin.end();
    await ended;
  };
  scope.after(end);
  await Promise.race([once(holder.stdout, 'data'), ended]);
  if (holder.pid === undefined || holder.exitCode !== null) throw new Error('no network namespace could be made');
  return { pid: holder.pid, enter: ['nsenter', `--net=/proc/${holder.pid}/ns/net`], end };
}

async function ip(namespace: Namespace | null, lines: readonly string[]): Promise<void> {
  const [program, ...words] = [...(namespace?.enter ?? []), 'ip', '-batch', '-'];
  const running = promisify(execFile)(program, words);
  running.child.stdin?.end(`${lines.join('\n')}\n`);
  await running;
}
