// The model in which the rules of nftables and iptables are judged: one packet, and what each rule does with it.
import { BlockList, isIPv4 } from 'node:net';

/** The first packet of a connection to this machine. */
export interface Packet {
  readonly protocol: 'tcp' | 'udp';
  readonly family: 'ip' | 'ip6';
  /** The interface on which it arrives, and the address that it goes to. `null` if that is not known. */
  readonly device: string | null;
  readonly address: string | null;
  readonly port: number;
  /** Whether Idunn's own table marks it, for `route.firewall`. */
  readonly isMarked: boolean;
  /** Docker has already put a container's address and port in the place of these. */
  readonly isForwarded?: true;
  /** Its sender is anybody on the internet, whom no rule names. Otherwise a rule may name the sender. */
  readonly isFromStranger: boolean;
}

/** Whether a condition holds for the packet. `listed` means that it holds only for the senders that it lists. */
export type Match = boolean | 'listed' | 'unknown';

export type RuleVerdict =
  'accept' | 'drop' | 'return' | 'unknown' | { readonly chain: string; readonly returns: boolean };

export interface FirewallRule {
  readonly matches: readonly Match[];
  /** One of its conditions is about the packet's port. */
  readonly namesPort: boolean;
  /** `null` if the rule only counts or logs. */
  readonly verdict: RuleVerdict | null;
}

/** A chain on the input hook. A packet must pass every one of them. */
export interface InputChain {
  /** The program that changes this chain: `nft`, or one such as `iptables`. */
  readonly program: string;
  /** The family for nft, and the table. */
  readonly table: string;
  readonly name: string;
  readonly policy: 'accept' | 'drop';
  /** The rules of a chain in the same table. */
  rulesOf(chain: string): readonly FirewallRule[];
}

export const negated = (match: Match): Match => (match === 'listed' ? true : match === 'unknown' ? 'unknown' : !match);

/** Judges a condition on the sender. `ranges` is `null` for a named set. */
export function matchSender({ isFromStranger }: Packet, ranges: readonly string[] | null): Match {
  if (ranges?.some((range) => range.endsWith('/0'))) return true;
  return isFromStranger ? 'listed' : 'unknown';
}

/** Whether the address lies in a range such as `10.0.0.0/8`, or is that very address. */
export function isInRange(address: string, range: string): boolean {
  const [first = '', bits = isIPv4(first) ? 32 : 128] = range.split('/');
  const familyOf = (one: string) => (isIPv4(one) ? 'ipv4' : 'ipv6');
  const list = new BlockList();
  list.addSubnet(first, Number(bits), familyOf(first));
  return list.check(address, familyOf(address));
}

export function matchAddress({ address }: Packet, ranges: readonly string[]): Match {
  const isUnderstood = ranges.every((range) => /^[\da-f.:]+(?:\/\d+)?$/.test(range));
  return address === null || !isUnderstood ? 'unknown' : ranges.some((range) => isInRange(address, range));
}

/** A name that ends in `+` (iptables) or `*` (nftables) is a prefix. */
export function matchDevice({ device }: Packet, names: readonly string[]): Match {
  if (device === null) return names.every((name) => name === 'lo') ? false : 'unknown';
  return names.some((name) => (/[+*]$/.test(name) ? device.startsWith(name.slice(0, -1)) : device === name));
}
