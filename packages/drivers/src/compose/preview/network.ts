// Seals a preview's network off from the machine, which has no address in it. The router reaches the website over a
// separate link, on which the container can answer but cannot open connections.

import { existsSync } from 'node:fs';
import { open, writeFile } from 'node:fs/promises';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { kernelFile } from '@idunn/system';
import { z } from 'zod';
import { readJson } from '../../runtime/containers/http.ts';
import { runInGroup } from '../program.ts';
import type { WithEngine } from '../run/engine-api.ts';
import type { ContainerAddress } from '../run/website.ts';

const DIRECTORIES = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'];
const PACKAGES = { ip: 'iproute2', iptables: 'iptables', nsenter: 'util-linux' } as const;
const COMMAND_MS = 30_000;
/** The container's end of the link. */
const INSIDE = 'idunn0';
/** This MTU turns IPv6 off on the link, because IPv6 needs at least 1,280 bytes. */
const MTU = 1_279;

/** Makes the machine drop whatever it gets from a network's bridge, such as broadcasts. */
export async function closeBridge(context: WithEngine, network: string): Promise<Outcome<unknown>> {
  for (const [program, name] of Object.entries(PACKAGES)) {
    if (DIRECTORIES.some((directory) => existsSync(`${directory}/${program}`))) continue;
    const remedy = `Run apt-get install ${name} on the server.`;
    return refused(refusal('isolation-unavailable', `The network of a preview needs ${program}.`, { remedy }));
  }
  const found = await readJson(
    context.engine,
    { method: 'GET', path: `/networks/${network}` },
    z.object({ Id: z.string() }),
  );
  if (!found.ok) return found;
  const bridge = `br-${found.value.Id.slice(0, 12)}`;
  // On an interface without an address, the reverse path filter lets nothing in, whether it is strict or loose.
  await writeFile(`/proc/sys/net/ipv4/conf/${bridge}/rp_filter`, '1');
  const ipv6 = `/proc/sys/net/ipv6/conf/${bridge}/disable_ipv6`;
  if (existsSync(ipv6)) await writeFile(ipv6, '1');
  // Also turn off ARP. Unlike the sysctl settings above, this survives a reload of the machine's sysctl files.
  return run(`ip link set ${bridge} arp off`);
}

/**
 * Lets the machine connect to a container. The link and its filter lie in the container's network namespace. So both
 * end with the container, and a reload of the machine's firewall cannot remove the filter. Safe to repeat.
 */
export async function linkTo({ host, pid }: ContainerAddress): Promise<Outcome<unknown>> {
  const outside = `idunn${Buffer.from(host.split('.').map(Number)).toString('hex')}`;
  if (kernelFile(`/proc/${pid}/net/route`).includes(INSIDE)) return ok('linked');
  // Keep the namespace open, so that all commands enter the same one even if the process ends meanwhile.
  await using namespace = await open(`/proc/${pid}/ns/net`).catch(() => null);
  if (namespace === null) return refused(refusal('compose-container-failed', 'It has ended.'));
  const enter = `nsenter --net=/proc/${process.pid}/fd/${namespace.fd}`;
  // Docker reserves this address for the machine, and gives it to no container.
  const gateway = host.replace(/\d+$/, '1');
  // An interrupted start, or the last container with this address, may have left a link.
  await run(`ip link delete ${outside}`);
  for (const command of [
    `${enter} iptables --wait --insert OUTPUT --out-interface ${INSIDE} --jump DROP`,
    `${enter} iptables --wait --insert OUTPUT --out-interface ${INSIDE} --protocol tcp ! --syn --jump ACCEPT`,
    `${enter} iptables --wait --insert FORWARD --out-interface ${INSIDE} --jump DROP`,
    `${enter} ip link add ${INSIDE} up mtu ${MTU} type veth peer name ${outside} mtu ${MTU} netns ${process.pid}`,
    `ip address add ${gateway} peer ${host} dev ${outside}`,
    `ip link set ${outside} up`,
    `${enter} ip route add ${gateway} dev ${INSIDE} src ${host}`,
  ]) {
    const done = await run(command);
    if (!done.ok) return done;
  }
  return ok('linked');
}

/** Runs a command without a shell. It is split at spaces, so no argument may contain one. */
async function run(command: string): Promise<Outcome<unknown>> {
  const [program = '', ...words] = command.split(' ');
  const signal = AbortSignal.timeout(COMMAND_MS);
  const { code, stderr } = await runInGroup([program, ...words], { PATH: DIRECTORIES.join(':') }, { signal });
  return code === 0 ? ok('done') : refused(refusal('isolation-unavailable', `${command} failed: ${stderr.trim()}`));
}
