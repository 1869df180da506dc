// Reads the output of `iptables-save`. ufw needs this, because nft does not show what iptables' extensions match. Pure.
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
import { ALLOW_MARK } from './table.ts';

const WORD = /"(?:[^"\\]|\\.)*"|\S+/g;
const PROTOCOL_NUMBERS = { tcp: '6', udp: '17' } as const;
const VERDICTS: Readonly<Record<string, RuleVerdict>> = {
  ACCEPT: 'accept',
  DROP: 'drop',
  REJECT: 'drop',
  RETURN: 'return',
  NFQUEUE: 'unknown',
  QUEUE: 'unknown',
};
/** These options name an extension or tune a limit. They are no conditions. */
const NO_CONDITION =
  /^(?:-m|--(?:comment|limit-burst|seconds|hitcount|name|mask|rsource|rttl|reap|(?:hash|conn)limit-(?!above|upto).+))$/;
const OF_DESTINATION = new Set(['-d', '--dport', '--dports', '--dst-type']);

interface Option {
  readonly name: string;
  readonly values: string[];
  readonly isNegated: boolean;
}

/** `program` is the one that changes these rules, such as `ip6tables`. */
export function iptablesInputChains(program: string, saved: string, packet: Packet): readonly InputChain[] {
  return saved.split(/^(?=\*)/m).flatMap((text) => {
    const [table, policy] = [/^\*(\w+)/.exec(text)?.[1], /^:INPUT (\w+)/m.exec(text)?.[1]];
    if (table === undefined || policy === undefined) return [];
    const lines = text.split('\n').filter((line) => line.startsWith('-A '));
    const chains = Map.groupBy(lines, (line) => line.split(' ', 2)[1]);
    return {
      program,
      table,
      name: 'INPUT',
      policy: policy === 'DROP' ? 'drop' : 'accept',
      rulesOf: (name) => (chains.get(name) ?? []).map((line) => ruleOf(optionsOf(line).slice(1), packet)),
    };
  });
}

/**
 * The chain in which operators restrict Docker's published ports. It sees the container's address and port, which are
 * not known here.
 */
export function dockerUserChain(program: string, saved: string, packet: Packet): readonly InputChain[] {
  const filter = iptablesInputChains(program, saved, { ...packet, isForwarded: true });
  return filter.flatMap((one) => (one.table === 'filter' ? { ...one, name: 'DOCKER-USER', policy: 'accept' } : []));
}

function optionsOf(line: string): readonly Option[] {
  const words = line.match(WORD) ?? [];
  const options: Option[] = [];
  for (const [at, word] of words.entries()) {
    if (word.startsWith('-')) options.push({ name: word, values: [], isNegated: words[at - 1] === '!' });
    else if (word !== '!') options.at(-1)?.values.push(word);
  }
  return options;
}

function ruleOf(options: readonly Option[], packet: Packet): FirewallRule {
  const jump = options.find(({ name }) => name === '-j' || name === '-g');
  // The options after the jump belong to its target.
  const conditions = options.slice(0, jump && options.indexOf(jump)).filter(({ name }) => !NO_CONDITION.test(name));
  const [target] = jump?.values ?? [];
  return {
    matches: conditions.map((one) => (one.isNegated ? negated(matchOf(one, packet)) : matchOf(one, packet))),
    namesPort: conditions.some(({ name }) => name === '--dport' || name === '--dports'),
    // A target such as LOG acts like a chain without rules.
    verdict: target === undefined ? null : (VERDICTS[target] ?? { chain: target, returns: jump?.name === '-j' }),
  };
}

function matchOf({ name, values: [value = '', second = ''] }: Option, packet: Packet): Match {
  const items = value.split(',');
  if (packet.isForwarded && OF_DESTINATION.has(name)) return 'unknown';
  switch (name) {
    case '-p':
      return [packet.protocol, PROTOCOL_NUMBERS[packet.protocol], 'all'].includes(value);
    case '-i':
      return matchDevice(packet, items);
    case '-s':
    case '--src-range':
      return matchSender(packet, items);
    case '--match-set':
      return second === 'src' ? matchSender(packet, null) : 'unknown';
    case '-d':
      return matchAddress(packet, items);
    case '--ctorigdstport':
    case '--dport':
    case '--dports':
      return items.some((range) => {
        const [from, to = from] = range.split(':');
        return Number(from) <= packet.port && packet.port <= Number(to);
      });
    case '--state':
    case '--ctstate':
      return items.includes('NEW');
    case '--dst-type':
      return items.includes('LOCAL');
    case '--tcp-flags':
      return second === (items.includes('SYN') ? 'SYN' : 'NONE');
    case '--mark': {
      const [wanted, mask = -1] = value.split('/');
      return ((packet.isMarked ? ALLOW_MARK : 0) & Number(mask)) === Number(wanted);
    }
    // A visitor's first connection is below every limit, and is in no list of recent senders.
    case '--limit':
    case '--set':
    case '--hashlimit-upto':
    case '--connlimit-upto':
      return true;
    case '--update':
    case '--rcheck':
    case '--hashlimit-above':
    case '--connlimit-above':
      return false;
    // An ordinary packet is no fragment, and has no IPv6 routing header.
    case '-f':
    case '--rt-type':
      return false;
    default:
      return 'unknown';
  }
}
