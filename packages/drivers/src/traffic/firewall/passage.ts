// Follows a packet through an input chain. A condition that is not understood is followed both ways. Pure.
import type { InputChain } from './packet.ts';

/** `listed`: a rule accepts the port for the senders that it lists. */
type End = 'accept' | 'drop' | 'return' | 'listed';

export interface Passage {
  /** `limited`: closed, except to the senders that a rule for this port lists. */
  readonly state: 'open' | 'closed' | 'limited' | 'unknown';
  /** The chains that the packet may enter. They show which tool wrote the rules. */
  readonly entered: readonly string[];
}

export function passageThrough(input: InputChain): Passage {
  const entered = new Map<string, ReadonlySet<End>>();

  /** The recursion ends, because the kernel allows no cycles between chains. */
  function follow(chain: string): Set<End> {
    const ends = entered.get(chain) ?? endsOf(chain);
    entered.set(chain, ends);
    return new Set(ends);
  }

  function endsOf(chain: string): Set<End> {
    const ends = new Set<End>();
    for (const { matches, namesPort, verdict } of input.rulesOf(chain)) {
      if (verdict === null || matches.includes(false)) continue;
      if (matches.includes('listed')) {
        if (namesPort && verdict === 'accept') ends.add('listed');
        continue;
      }
      const isJump = typeof verdict !== 'string';
      const reached = isJump ? follow(verdict.chain) : new Set<End>(verdict === 'unknown' ? EITHER : [verdict]);
      const comesBack = isJump && verdict.returns && reached.delete('return');
      for (const end of reached) ends.add(end);
      // Later rules are reached only if a jump may return, or if this rule may not have matched.
      if (!comesBack && !matches.includes('unknown')) return ends;
    }
    return ends.add('return');
  }

  const ends = follow(input.name);
  if (ends.has('return')) ends.add(input.policy);
  return { state: stateOf(ends), entered: [...entered.keys()] };
}

const EITHER: readonly End[] = ['accept', 'drop'];

function stateOf(ends: ReadonlySet<End>): Passage['state'] {
  if (!ends.has('drop')) return 'open';
  if (ends.has('accept')) return 'unknown';
  return ends.has('listed') ? 'limited' : 'closed';
}
