// Decides which project of a shared network needs which. Pure.
import type { Binding } from '@idunn/config';

export const linksTo = ({ link = {} }: Binding, target: string): boolean =>
  Object.values(link).some(({ service }) => service === target);

export interface NetworkMember {
  readonly target: string;
  /** Its file has `external: true`, so under Compose another project must be up first. */
  readonly isExternal: boolean;
  readonly hasWebsite: boolean;
}

export interface Direction {
  /** The projects that this one needs. */
  readonly providers: readonly string[];
  /** The projects that need this one. */
  readonly consumers: readonly string[];
  /** The projects that this one may need. */
  readonly undecided: readonly string[];
}

/** Whoever creates the network provides. If both do, the one without a website provides for the one that has one. */
function needs(one: NetworkMember, other: NetworkMember): boolean {
  return one.isExternal === other.isExternal ? !one.isExternal && one.hasWebsite && !other.hasWebsite : one.isExternal;
}

export function directionOf(own: NetworkMember, others: readonly NetworkMember[]): Direction {
  const namesOf = (members: readonly NetworkMember[]): string[] => members.map(({ target }) => target);
  const [providers, consumers] = [others.filter((one) => needs(own, one)), others.filter((one) => needs(one, own))];
  // Two apps beside one database need that, and not each other.
  const isClear = providers.length + consumers.length > 0;
  return { providers: namesOf(providers), consumers: namesOf(consumers), undecided: isClear ? [] : namesOf(others) };
}
