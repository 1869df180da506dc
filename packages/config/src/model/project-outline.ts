import type { Question } from '@idunn/kernel';
import type { CommonName, DeclaredRoute, UnreadSetting } from '@idunn/schemas';
import type { ProjectContract, StateContract } from './plan.ts';

/** What a plan holds of a project. */
export interface ProjectOutline {
  readonly contract: ProjectContract;
  readonly state: NonNullable<StateContract['project']>;
  /** For each of the state's volumes, the anonymous ones that its containers would have without it. */
  readonly covers: Readonly<Record<string, readonly string[]>>;
  /** About the machine's storage that Compose would mount, where the project would have storage of its own. */
  readonly apart?: readonly Question[];
  /** The longest that the containers may take to stop, one after another. */
  readonly graceMs: number;
  /** About the storage that no backup would hold. */
  readonly unsaved?: readonly Question[];
  /** The TCP ports that a project which is still to be taken over has now. */
  readonly freedPorts?: readonly number[];
  /** About the tools that would go on starting or reading that project. */
  readonly outsideTools?: readonly Question[];
  /** The networks and volumes that it shares, or that other projects name too. They enter no plan. */
  readonly commonNames?: readonly CommonName[];
  /** The routes that the files declare for other proxies. Set only if one has a domain, a path or a protection. */
  readonly declared?: readonly DeclaredRoute[];
  /** What the files tell a proxy that does not run, and what the router does not do in its place. */
  readonly unread?: readonly UnreadSetting[];
  readonly warnings: readonly string[];
}
