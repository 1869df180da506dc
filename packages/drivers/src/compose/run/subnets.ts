// Chooses subnets, and the fixed addresses in them. Pure.
import type { ComposeModel } from '../model.ts';
import type { ProjectContainer } from './engine-api.ts';
import { countOf, networkOwnerOf } from './services.ts';
import type { Resource } from './storage.ts';

/**
 * The default pools from which Idunn cuts /24 subnets. Docker would give each network a /16, and run out after 31. The
 * 172.x pools lie in Docker's own range, which many programs trust for a proxy. They avoid the blocks that Docker and
 * AWS take first.
 */
const DEFAULT_POOLS = [27, 29, 23, 24, 26, 22].map((second) => `172.${second}.0.0/16`).concat('10.213.0.0/16');
const SUBNET_SIZE = 256;
/** A pool offers at most this many subnets. */
const SUBNETS_OF_POOL = 1_024;
/** The fixed addresses end in these numbers. Docker assigns those from 128 on. */
const FIXED = { from: 2, to: 127 } as const;
const FIXED_NUMBERS = Array.from({ length: FIXED.to - FIXED.from + 1 }, (_, at) => FIXED.from + at);

interface Range {
  readonly first: number;
  readonly size: number;
}

/** The address range of an IPv4 subnet, or `null` for any other text. */
function rangeOf(subnet: string): Range | null {
  const [, address, bits] = /^(\d+\.\d+\.\d+\.\d+)\/(\d+)$/.exec(subnet) ?? [];
  if (address === undefined) return null;
  const size = 2 ** (32 - Number(bits));
  const number = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  return { first: number - (number % size), size };
}

const textOf = (address: number): string => [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join('.');

export function overlaps(subnet: string, others: readonly string[]): boolean {
  const one = rangeOf(subnet);
  return others.some((text) => {
    const other = rangeOf(text);
    return one && other && one.first < other.first + other.size && other.first < one.first + one.size;
  });
}

/** The destinations in `/proc/net/route`. Routes wider than /8, such as a VPN's default route, are ignored. */
export function routedSubnets(table: string): readonly string[] {
  const numberOf = (hex = ''): number => Buffer.from(hex.padStart(8, '0'), 'hex').readUInt32LE();
  const rows = table.split('\n').map((row) => row.split(/\s+/));
  return rows.flatMap(([device = '', destination = '', , , , , , mask]) => {
    // Skip the link to a preview's website, because it leads into one of Docker's own networks.
    if (device.startsWith('idunn') || !/^[0-9A-F]{8}$/i.test(destination)) return [];
    const bits = numberOf(mask).toString(2).replaceAll('0', '').length;
    return bits < 8 ? [] : [`${textOf(numberOf(destination))}/${bits}`];
  });
}

export interface SubnetSearch {
  /** Docker's `default-address-pools`, if the operator has set them. */
  readonly pools: readonly string[];
  /** The subnets of Docker's networks, and those that projects have reserved. */
  readonly taken: readonly string[];
  /** The subnets in the machine's routing table that are not Docker's networks. */
  readonly foreign: readonly string[];
}

/**
 * The free /24s, the best first. A pool that overlaps a foreign route comes last, as that network may use more of it.
 */
export function* freeSubnets({ pools, taken, foreign }: SubnetSearch): Generator<string> {
  const all = pools.length > 0 ? pools : DEFAULT_POOLS;
  for (const pool of all.toSorted((one, other) => Number(overlaps(one, foreign)) - Number(overlaps(other, foreign)))) {
    const { first = 0, size = 0 } = rangeOf(pool) ?? {};
    // Count down from the pool's end, because Docker takes its own subnets from the start.
    for (let count = 1; count <= Math.min(SUBNETS_OF_POOL, size / SUBNET_SIZE); count++) {
      const subnet = `${textOf(first + size - count * SUBNET_SIZE)}/24`;
      if (!overlaps(subnet, taken) && !overlaps(subnet, foreign)) yield subnet;
    }
  }
}

export const addressIn = (subnet: string, last: number): string => subnet.replace(/\d+\/24$/, String(last));

export const ipamOf = (subnet: string) => ({
  Subnet: subnet,
  Gateway: addressIn(subnet, 1),
  IPRange: `${addressIn(subnet, FIXED.to + 1)}/25`,
});

export interface Ipam {
  readonly driver?: string;
  readonly options?: Readonly<Record<string, string>>;
  readonly config?: readonly {
    readonly subnet?: string;
    readonly ip_range?: string;
    readonly gateway?: string;
    readonly aux_addresses?: Readonly<Record<string, string>>;
  }[];
}

export const writtenIpam = (network: Resource): Ipam => network['ipam'] ?? {};

/** Whether Idunn chooses the network's IPv4 subnet. */
export function getsSubnet(network: Resource): boolean {
  const { driver = 'default', config = [] } = writtenIpam(network);
  const isPlain = !network.external && (network.driver ?? 'bridge') === 'bridge' && network['enable_ipv4'] !== false;
  return isPlain && driver === 'default' && config.every(({ subnet = '' }) => rangeOf(subnet) === null);
}

/** Whether the service keeps its IP addresses when its container is replaced. */
export function hasFixedAddress(model: ComposeModel, name: string): boolean {
  const service = model.services[networkOwnerOf(model, name)] ?? {};
  const isFixed = ([network, options]: [string, Readonly<Record<string, unknown>> | null]): boolean =>
    options?.['ipv4_address'] !== undefined || getsSubnet(model.networks?.[network] ?? {});
  // Other services are reached on the project's own networks, so an external one does not count.
  const internal = Object.entries(service.networks ?? {}).filter(([network]) => !model.networks?.[network]?.external);
  return countOf(service) === 1 && service.network_mode !== 'bridge' && internal.every(isFixed);
}

/**
 * Assigns the last octet of each service's addresses. A service keeps its number. A new one gets none if all are taken.
 * `taken` are the numbers of other projects in the same network.
 */
export function assignNumbers(
  services: readonly string[],
  earlier: Readonly<Record<string, number>>,
  taken: readonly number[] = [],
): Readonly<Record<string, number>> {
  const kept = Object.entries(earlier).filter(([service]) => services.includes(service));
  // A number that has just been given up stays unused, because a program may still remember it.
  const free = FIXED_NUMBERS.filter((number) => ![...Object.values(earlier), ...taken].includes(number));
  const added = services.filter((service) => !Object.hasOwn(earlier, service)).slice(0, free.length);
  return Object.fromEntries([...kept, ...added.map((service, at) => [service, free[at]])]);
}

type Addressed = Pick<ProjectContainer, 'service' | 'addresses'>;

export interface StayingContainers {
  readonly kept: readonly Addressed[];
  /** The containers of another version that keep running while their services get new ones. */
  readonly spared: readonly Addressed[];
}

/**
 * Adjusts the assigned numbers to the containers that stay. A kept container's service gets that container's number.
 * A spared container's number is still in use, so a service that has it gets a free number instead.
 */
export function numbersBeside(
  assigned: Readonly<Record<string, number>>,
  subnets: Readonly<Record<string, string>>,
  { kept, spared }: StayingContainers,
): Readonly<Record<string, number>> {
  const numberOf = ({ addresses }: Addressed): number | undefined =>
    FIXED_NUMBERS.find((number) =>
      Object.values(subnets).some((subnet) => Object.values(addresses).includes(addressIn(subnet, number))),
    );
  const numbers = new Map<string, number | undefined>(Object.entries(assigned));
  for (const container of kept) numbers.set(container.service, numberOf(container) ?? assigned[container.service]);
  const taken = spared.map(numberOf);
  const free = FIXED_NUMBERS.filter((number) => ![...numbers.values(), ...taken].includes(number));
  return Object.fromEntries(
    [...numbers].flatMap(([service, number]) => {
      const chosen = number !== undefined && taken.includes(number) ? free.pop() : number;
      return chosen === undefined ? [] : [[service, chosen]];
    }),
  );
}
