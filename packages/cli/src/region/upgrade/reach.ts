import { type Answer, answered, createClient, type RegionAnswer, type RegionMachineAnswer } from '@idunn/client';
import { decline } from '@idunn/install/system';
import type { Context } from '../../context.ts';
import { hostOf, type SshHost } from '../../remote/host.ts';
import { SshTunnel } from '../../remote/tunnel.ts';
import type { ReachedMember } from './member.ts';

export interface MemberWays {
  readonly fleet?: string;
  readonly ssh?: ReadonlyMap<string, SshHost>;
}

/**
 * A member's default ssh address. Members reach each other at their private addresses. A laptop cannot, so it uses the
 * member's name, with the same login as for `first`, the server that it is connected to.
 */
function defaultHost({ name, address }: RegionMachineAnswer, first: SshHost | undefined): SshHost | null {
  if (first === undefined) return hostOf(`ssh://${address.replace(/:\d+$/, '')}`);
  const { sudo, user, port } = first;
  return hostOf(`ssh${sudo ? '+sudo' : ''}://${user ? `${user}@` : ''}${name}${port ? `:${port}` : ''}`);
}

/** Logs in to a member, and checks that the server there is that member. Disposing of `open` closes the connection. */
export async function reachMember(
  { environment, client, located, server }: Context,
  { view, machine }: { readonly view: RegionAnswer; readonly machine: RegionMachineAnswer },
  ways: MemberWays,
  open: DisposableStack,
): Promise<Answer<ReachedMember>> {
  const { name } = machine;
  if (name === view.machine && server === undefined)
    return answered({ name, client, fleet: located.directory, ssh: null });

  const remedy = `To reach ${name} another way, add --ssh ${name}=ssh://USER@SERVER.`;
  const first = server?.destination.host;
  const host = ways.ssh?.get(name) ?? (name === view.machine ? first : defaultHost(machine, first));
  if (!host) return decline('host-unreachable', 'Its name is no address for ssh.', { remedy });
  const isNamed = Boolean(ways.fleet ?? environment.variable('IDUNN_FLEET'));
  const fleet = server?.destination.fleet ?? (isNamed ? located.directory : null);
  const ssh = { host, fleet, configuration: environment.variable('IDUNN_SSH_CONFIG') || null };

  const tunnel = open.adopt(new SshTunnel(environment, ssh), (one) => one.close());
  const there = await tunnel.locate();
  if (!there.ok) return { ok: false, refusal: { ...there.refusal, remedy: `${there.refusal.remedy} ${remedy}` } };
  const member = { name, client: createClient(tunnel), fleet: there.value.located.directory, ssh };

  const own = await member.client.region();
  // An interrupted upgrade may have left the member without a daemon.
  const mayBeDown = machine.updating || machine.state !== 'alive';
  if (!own.ok) return mayBeDown && own.refusal.code === 'daemon-unreachable' ? answered(member) : own;
  const self = own.value.machines.find((one) => one.name === own.value.machine);
  if (own.value.name === view.name && own.value.machine === name && (self ?? machine).address === machine.address)
    return answered(member);
  const reason = `${host.url} is another machine: ${own.value.machine} of the region ${own.value.name}.`;
  return decline('member-unknown', reason, { remedy });
}
