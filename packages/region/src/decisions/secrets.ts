/** The names in the secrets that a service's home has sent to the other members. */
export interface SentSecrets {
  readonly secrets: readonly { readonly name: string; readonly isStored: boolean }[];
  /** The stored secrets that a home has removed. Each home passes the list on. An older version sends none. */
  readonly removed?: readonly string[];
}

const REMOVALS_KEPT = 1_024;

export const storedNames = ({ secrets }: SentSecrets): readonly string[] =>
  secrets.flatMap(({ name, isStored }) => (isStored ? name : []));

/** The removals that a home sends next. `present` are the secrets that it stores now. */
export function removedSecrets(earlier: readonly SentSecrets[], present: readonly string[]): readonly string[] {
  const known = new Set(earlier.flatMap((sent) => [...(sent.removed ?? []), ...storedNames(sent)]));
  return [...known].filter((name) => !present.includes(name)).slice(-REMOVALS_KEPT);
}

/**
 * The secrets that a member must delete, because a move to it would bring them back. A secret that the home removed is
 * always deleted. One of the earlier `copies` that is merely missing from `sent` is kept if the member's binding names
 * it (`bound`), because the home may only have failed to read it.
 */
export function secretsToDrop(sent: SentSecrets, copies: readonly string[], bound: readonly string[]): Set<string> {
  const needed = new Set([...sent.secrets.map(({ name }) => name), ...bound]);
  return new Set([...(sent.removed ?? []), ...copies.filter((name) => !needed.has(name))]);
}
