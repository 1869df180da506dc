import { isIPv4 } from 'node:net';
import type { ListenAddress } from '@idunn/config';
import { ALLOW_MARK, ALLOW_PRIORITY } from './table.ts';

// Follows the first packet of a connection from outside through the rule set, as `nft --json` lists it. A condition
// that depends on the client, or that is not understood here, is followed both ways.

type Tree = { readonly [key: string]: unknown };
type Packet = Readonly<Record<string, string | number>>;
type End = 'accept' | 'drop' | 'return';

/** A chain of another table that may drop the packet. */
export interface DroppingChain {
  /** Family, table and chain, as nft takes them. */
  readonly chain: string;
  readonly drops: 'all' | 'some';
}

const tree = (value: unknown): Tree => Object(value) as Tree;
const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);
const chainOf = ({ family, table, chain, name }: Tree): string => [family, table, chain ?? name].map(String).join(' ');

/** The input chains that may drop a connection to an allowed endpoint. */
export function obstaclesTo(listing: string, { host, port }: ListenAddress): readonly DroppingChain[] {
  const entries = list(tree(JSON.parse(listing))['nftables']).map(tree);
  const all = (kind: string): readonly Tree[] => entries.flatMap((one) => (kind in one ? [tree(one[kind])] : []));
  const rules = Map.groupBy(all('rule'), chainOf);
  const families = ['inet', ...(host === '::' ? ['ip', 'ip6'] : [isIPv4(host) ? 'ip' : 'ip6'])];
  const inputs = all('chain').filter(({ hook, family }) => hook === 'input' && families.includes(String(family)));
  return inputs.flatMap((chain): readonly DroppingChain[] => {
    const mark = Number(chain['prio']) > ALLOW_PRIORITY ? ALLOW_MARK : 0;
    const packet = { mark, dport: port, state: 'new', l4proto: 'tcp', protocol: 'tcp', nexthdr: 'tcp' };
    const ends = follow(rules, chainOf(chain), packet, new Map());
    if (ends.has('return')) ends.add(chain['policy'] === 'drop' ? 'drop' : 'accept');
    return ends.has('drop') ? [{ chain: chainOf(chain), drops: ends.has('accept') ? 'some' : 'all' }] : [];
  });
}

/** All possible outcomes of the chain. The recursion ends, because the kernel allows no cycles between chains. */
function follow(rules: Map<string, Tree[]>, chain: string, packet: Packet, cache: Map<string, Set<End>>): Set<End> {
  const ends = new Set<End>();
  for (const rule of rules.get(chain) ?? []) {
    const statements = list(rule['expr']).flatMap((one) => withoutMap(tree(one), packet));
    const matches = statements.map((one) => passes(one, packet));
    if (matches.includes(false)) continue;

    const last = statements.at(-1) ?? {};
    if ('anyVerdict' in last) ends.add('accept').add('drop');
    const verdict = verdictOf(last);
    if (verdict === null) continue;
    const next = typeof verdict === 'string' ? '' : chainOf({ ...rule, chain: verdict.target });
    if (next !== '' && !cache.has(next)) cache.set(next, follow(rules, next, packet, cache));
    const reached = new Set(typeof verdict === 'string' ? [verdict] : cache.get(next));
    const goesOn = typeof verdict !== 'string' && verdict.comesBack && reached.delete('return');
    for (const end of reached) ends.add(end);
    // Later rules are reached only if a jump may return, or if this rule may not have matched.
    if (!goesOn && !matches.includes(null)) return ends;
  }
  return ends.add('return');
}

function verdictOf(last: Tree): End | { readonly target: unknown; readonly comesBack: boolean } | null {
  if ('drop' in last || 'reject' in last || tree(last['xt'])['name'] === 'REJECT') return 'drop';
  if ('accept' in last || 'return' in last) return 'accept' in last ? 'accept' : 'return';
  const jump = last['jump'] ?? last['goto'];
  return jump === undefined ? null : { target: tree(jump)['target'], comesBack: 'jump' in last };
}

/** Replaces a verdict map with the verdict that the packet selects, if that is certain. */
function withoutMap(statement: Tree, packet: Packet): readonly Tree[] {
  if (!('vmap' in statement)) return [statement];
  const { key, data } = tree(statement['vmap']);
  const pairs = list(tree(data)['set'] ?? [[data, {}]]).map(list);
  const [right, verdict] = pairs.find(([one]) => compare({ left: key, right: one }, packet) !== false) ?? [];
  if (verdict === undefined) return [];
  const match = { left: key, right };
  return [{ match }, compare(match, packet) === true ? tree(verdict) : { anyVerdict: null }];
}

/** Whether the packet passes a statement's condition, or `null` if that cannot be determined. */
function passes(statement: Tree, packet: Packet): boolean | null {
  if ('match' in statement) return compare(tree(statement['match']), packet);
  const { type, name } = tree(statement['xt']);
  const isCondition = ['limit', 'quota', 'meter', 'ct count'].some((kind) => kind in statement);
  return isCondition || (type === 'match' && name !== 'comment') ? null : true;
}

/** Evaluates one of nft's comparisons for the packet. Returns `null` if the result cannot be determined. */
function compare({ op = '==', left, right }: Tree, packet: Packet): boolean | null {
  const { payload, meta, ct, '&': masked } = tree(left);
  const { protocol, field } = tree(payload);
  if (/^(?:udp|udplite|icmp|icmpv6|sctp|esp|ah)$/.test(String(protocol))) return false;
  if (op !== '==' && op !== 'in' && op !== '!=') return null;

  const [operand, mask] = list(masked);
  const isMark = tree(tree(operand)['meta'])['key'] === 'mark';
  const named = field ?? tree(meta)['key'] ?? (tree(ct)['key'] === 'state' && 'state');
  const key = typeof named === 'string' ? named : '';
  const value = isMark ? Number(packet['mark']) & Number(mask) : packet[key];
  if (key.startsWith('iif') && right === 'lo') return op === '!=';
  if (value === undefined || (typeof right === 'string' && right.startsWith('@'))) return null;

  const isAmong = list(tree(right)['set'] ?? right).some((one) => {
    const [from, to] = list(tree(one)['range']);
    return one === value || (Number(from) <= Number(value) && Number(value) <= Number(to));
  });
  return isAmong !== (op === '!=');
}
