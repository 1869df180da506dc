// Reads a rule set as `nft --json` lists it. Pure.
import {
  type FirewallRule,
  type InputChain,
  type Match,
  matchAddress,
  matchDevice,
  matchSender,
  negated,
  type Packet,
  type RuleVerdict,
} from './packet.ts';
import { ALLOW_MARK, ALLOW_PRIORITY } from './table.ts';

type Tree = { readonly [key: string]: unknown };

/** What the rules of one table are judged with. */
interface Scope {
  readonly packet: Packet;
  readonly mark: number;
  /** The elements of a named set or map, if they were listed. */
  elementsOf(name: string): readonly unknown[] | undefined;
}

const PROTOCOLS = /^(?:tcp|udp|udplite|icmp|icmpv6|igmp|sctp|dccp|esp|ah)$/;

const tree = (value: unknown): Tree => Object(value) as Tree;
const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);
const tableOf = ({ family, table }: Tree): string => `${String(family)} ${String(table)}`;

/** The objects of one kind in the listings, such as all chains. */
export const objectsIn = (listings: readonly unknown[], kind: string): readonly Tree[] =>
  listings.flatMap((listing) => list(tree(listing)['nftables']).flatMap((one) => tree(one)[kind] ?? [])).map(tree);

export function nftInputChains(listings: readonly unknown[], packet: Packet): readonly InputChain[] {
  const rules = Map.groupBy(objectsIn(listings, 'rule'), (rule) => `${tableOf(rule)} ${String(rule['chain'])}`);
  const sets = objectsIn(listings, 'set');
  const isInput = ({ hook, family }: Tree): boolean =>
    hook === 'input' && (family === 'inet' || family === packet.family);
  return objectsIn(listings, 'chain')
    .filter(isInput)
    .map((chain) => {
      const table = tableOf(chain);
      const scope: Scope = {
        packet,
        mark: packet.isMarked && Number(chain['prio']) > ALLOW_PRIORITY ? ALLOW_MARK : 0,
        elementsOf: (name) =>
          sets.findLast((set) => tableOf(set) === table && set['name'] === name)?.['elem'] as unknown[] | undefined,
      };
      return {
        program: 'nft',
        table,
        name: String(chain['name']),
        policy: chain['policy'] === 'drop' ? 'drop' : 'accept',
        rulesOf: (name) =>
          (rules.get(`${table} ${name}`) ?? []).flatMap(({ expr }) => rulesOf(list(expr).map(tree), scope)),
      };
    });
}

/** A rule with a verdict map becomes one rule for each entry of that map. */
function rulesOf(statements: readonly Tree[], scope: Scope): readonly FirewallRule[] {
  const map = statements.at(-1)?.['vmap'];
  if (map === undefined) return [ruleOf(statements, scope)];
  const [before, { key, data }] = [statements.slice(0, -1), tree(map)];
  const entries = tree(data)['set'];
  if (entries === undefined) return [{ ...ruleOf([...before, { unread: null }], scope), verdict: 'unknown' }];
  return list(entries)
    .map(list)
    .map(([right, verdict]) => ruleOf([...before, { match: { left: key, right } }, tree(verdict)], scope));
}

const ruleOf = (statements: readonly Tree[], scope: Scope): FirewallRule => ({
  matches: statements.map((statement) => matchOf(statement, scope)),
  namesPort: statements.some(({ match }) => subjectOf(tree(match)['left']) === 'dport'),
  verdict: verdictOf(statements.at(-1) ?? {}),
});

function verdictOf(last: Tree): RuleVerdict | null {
  const { type, name } = tree(last['xt']);
  if ('drop' in last || 'reject' in last || name === 'REJECT') return 'drop';
  if ('accept' in last || 'return' in last) return 'accept' in last ? 'accept' : 'return';
  // A program decides about a queued packet, and an old nft does not name the extensions of iptables.
  if ('queue' in last || ('xt' in last && type === undefined)) return 'unknown';
  const jump = last['jump'] ?? last['goto'];
  return jump === undefined ? null : { chain: String(tree(jump)['target']), returns: 'jump' in last };
}

function matchOf(statement: Tree, scope: Scope): Match {
  if ('match' in statement) return compare(tree(statement['match']), scope);
  // A visitor's first connection is below every limit.
  const limit = statement['limit'] ?? statement['ct count'];
  if (limit !== undefined) return tree(limit)['inv'] !== true;
  const inner = tree(statement['meter'] ?? statement['set'])['stmt'];
  if (inner !== undefined) return matchOf(tree(list(inner)[0]), scope);
  const { type, name } = tree(statement['xt']);
  const isUnread = 'unread' in statement || 'quota' in statement;
  return isUnread || ('xt' in statement && type !== 'target' && name !== 'comment') ? 'unknown' : true;
}

/** Names what the left side of a comparison reads, such as `dport` or `ct state`. */
function subjectOf(left: unknown): string {
  const { payload, meta, ct, fib } = tree(left);
  if (ct !== undefined) return `ct ${String(tree(ct)['key'])}`;
  if (fib !== undefined) return `fib ${list(tree(fib)['flags']).join()} ${String(tree(fib)['result'])}`;
  return String(tree(payload)['field'] ?? tree(meta)['key']);
}

function compare({ op = '==', left, right }: Tree, scope: Scope): Match {
  const protocol = String(tree(tree(left)['payload'])['protocol']);
  if (PROTOCOLS.test(protocol) && protocol !== scope.packet.protocol) return false;
  if (/^ip6?$/.test(protocol) && protocol !== scope.packet.family) return false;
  if (op !== '==' && op !== 'in' && op !== '!=') return 'unknown';
  const isNamed = typeof right === 'string' && right.startsWith('@');
  const values = isNamed ? scope.elementsOf(right.slice(1)) : list(tree(right)['set'] ?? right);
  const match = isAmong(left, values, scope);
  return op === '!=' ? negated(match) : match;
}

function isAmong(left: unknown, values: readonly unknown[] | undefined, scope: Scope): Match {
  const { packet } = scope;
  const subject = subjectOf(left);
  if (subject === 'saddr') return matchSender(packet, values?.map(textOf) ?? null);
  if (values === undefined) return 'unknown';
  if (subject === 'daddr') return matchAddress(packet, values.map(textOf));
  if (subject === 'iif' || subject === 'iifname') return matchDevice(packet, values.map(textOf));
  // A new connection that ends on this machine has no status yet, such as `dnat`.
  if (subject === 'ct status') return false;

  const value = valueOf(left, scope);
  if (value === undefined) return 'unknown';
  return values.some((one) => {
    const [from, to] = list(tree(one)['range']);
    return one === value || (Number(from) <= Number(value) && Number(value) <= Number(to));
  });
}

function valueOf(left: unknown, { packet, mark }: Scope): string | number | undefined {
  const [operand, mask] = list(tree(left)['&']);
  if (subjectOf(operand) === 'mark') return mark & Number(mask);
  const known: Readonly<Record<string, string | number>> = {
    mark,
    dport: packet.port,
    nfproto: packet.family === 'ip' ? 'ipv4' : 'ipv6',
    l4proto: packet.protocol,
    protocol: packet.protocol,
    nexthdr: packet.protocol,
    pkttype: 'host',
    'ct state': 'new',
    'fib daddr type': 'local',
  };
  return known[subjectOf(left)];
}

function textOf(value: unknown): string {
  const { addr, len } = tree(tree(value)['prefix']);
  return typeof value === 'string' ? value : `${String(addr)}/${String(len)}`;
}
