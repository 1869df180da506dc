// Says whether the machine's firewall lets visitors reach a port, and which command would open it.
import type { ListenAddress } from '@idunn/config';
import type { PortAccess } from '@idunn/release';
import { type DeviceAddress, entrancesOf, readDeviceAddresses } from './entrances.ts';
import type { InputChain, Packet } from './packet.ts';
import { passageThrough } from './passage.ts';
import { type RuleSets, readRuleSets } from './rule-sets.ts';

type Obstacle = PortAccess['obstacles'][number];

/** `isMarked` says that `route.firewall` marks the packets for these addresses. */
export async function readPortAccess(
  addresses: readonly ListenAddress[],
  isMarked: boolean,
  protocol: Packet['protocol'] = 'tcp',
): Promise<readonly PortAccess[]> {
  const [rules, devices] = [await readRuleSets(), readDeviceAddresses()];
  return addresses.map((listen) => accessTo(listen, { isMarked, protocol }, rules, devices));
}

function accessTo(
  listen: ListenAddress,
  { isMarked, protocol }: Pick<Packet, 'isMarked' | 'protocol'>,
  rules: RuleSets,
  devices: readonly DeviceAddress[],
): PortAccess {
  const { host, port } = listen;
  const packets = entrancesOf(host, devices).map((entrance) => ({ ...entrance, port, isMarked, protocol }));
  const passages = packets.flatMap((packet) =>
    rules.inputChains(packet).map((chain) => ({ chain, ...passageThrough(chain) })),
  );
  const isGuardedForDocker = packets.some((packet) =>
    rules.dockerUserChains({ ...packet, isMarked: false }).some((chain) => passageThrough(chain).state !== 'open'),
  );
  const blocking = passages.filter(({ state }) => state !== 'open');
  const obstacles = new Map(
    blocking.map(({ chain, entered }) => obstacleOf(chain, entered, port, protocol)).map((one) => [one.command, one]),
  );
  const worst = (['closed', 'limited', 'unknown'] as const).find((one) => blocking.some(({ state }) => state === one));
  const [unread] = rules.unread;
  return {
    listen,
    state: worst ?? (unread === undefined ? 'open' : 'unknown'),
    obstacles: [...obstacles.values()],
    ...(isGuardedForDocker && { isGuardedForDocker }),
    ...(unread !== undefined && { unread }),
    ...(rules.mayHaveOthers && { mayHaveOtherRules: true }),
  };
}

/** Uses the tool that wrote the rules, because its next reload would delete a rule that another tool had added. */
function obstacleOf(input: InputChain, entered: readonly string[], port: number, protocol: string): Obstacle {
  const { program, table, name } = input;
  const ufwRules = entered.find((chain) => /^ufw6?-user-input$/.test(chain));
  if (ufwRules !== undefined) {
    // `prepend` gets ahead of a wider `ufw deny`, and the plain command replaces one for exactly this port.
    const isDenied = passageThrough({ ...input, name: ufwRules, policy: 'accept' }).state !== 'open';
    const command = `${isDenied ? `ufw prepend allow ${port}/${protocol} && ` : ''}ufw allow ${port}/${protocol}`;
    return { firewall: 'ufw', command, isSaved: true };
  }

  const zone = entered.map((chain) => /^(?:filter_)?IN_(?!policy_)(.+)_allow$/.exec(chain)?.[1]).find(Boolean);
  if (zone !== undefined) {
    const add = `--zone=${zone} --add-port=${port}/${protocol}`;
    return { firewall: 'firewalld', command: `firewall-cmd ${add} && firewall-cmd --permanent ${add}`, isSaved: true };
  }

  if (program === 'nft') {
    const command = `nft insert rule ${table} ${name} ${protocol} dport ${port} accept`;
    return { firewall: `nftables, chain ${table} ${name}`, command, isSaved: false };
  }
  const inTable = table === 'filter' ? '' : ` -t ${table}`;
  const command = `${program}${inTable} -I INPUT -p ${protocol} --dport ${port} -j ACCEPT`;
  return { firewall: program, command, isSaved: false };
}
