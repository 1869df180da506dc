// Decides whether an arriving agent gets its machine's session, or is a copy or an outdated process.

import type { Greeting, MachineEntry } from './connection.ts';
import { MAX_KNOWN_CARDS } from './limits.ts';
import type { AgentArrival, DismissalCode } from './messages.ts';

/** True if the greeting has another boot id and none of the known network cards. */
export const isCopy = (known: Greeting | null, { bootId, cards }: Greeting): boolean =>
  known !== null &&
  known.bootId !== bootId &&
  known.cards.length > 0 &&
  !known.cards.some((one) => cards.includes(one));

/** Why an agent gets no session, or `null`. `first` is the agent that has the machine's session now. */
export function judgeArrival(
  entry: MachineEntry | null,
  first: AgentArrival | null,
  { publicKey, arrival }: { readonly publicKey: string; readonly arrival: AgentArrival },
): DismissalCode | null {
  if (entry?.publicKey !== publicKey) return 'agent-not-enrolled';
  if (entry.removed !== null) return 'agent-removed';
  if (isCopy(entry.greeting, arrival.greeting)) return 'agent-copied';
  if (first === null) return null;
  if (first.greeting.bootId !== arrival.greeting.bootId) return 'agent-twin';
  // Both agents are of one boot, so their times are comparable. The later process wins, and within one process the
  // later greeting. So neither a process being replaced nor a delayed greeting displaces its successor.
  return (arrival.startedAtMs - first.startedAtMs || arrival.atMs - first.atMs) < 0 ? 'agent-replaced' : null;
}

/**
 * Adds the previously known network cards, because an agent sees only those that are up. A laptop may end one boot on
 * Ethernet and start the next on Wi-Fi.
 */
export const withKnownCards = (greeting: Greeting, known: Greeting | null): Greeting => ({
  ...greeting,
  cards: [...new Set([...greeting.cards, ...(known?.cards ?? [])])].slice(0, MAX_KNOWN_CARDS),
});
