import type { RouteMember } from '@idunn/authority';
import { LIMITS } from '../limits.ts';
import { type MemberProcess, memberOf, type Snapshot } from '../model/snapshot.ts';
import type { LeavingMembers } from './leaving-members.ts';
import { type Member, type MemberRoute, membersOf } from './member.ts';
import type { Open } from './upstream.ts';

interface OwningRoute extends MemberRoute {
  readonly share: { readonly members: readonly Member[] };
  readonly leaving: LeavingMembers;
  /** False for a website that is spared. */
  isHeld(website: string): boolean;
}

/** A route's members on this machine. */
export class RouteMembers {
  readonly #route: OwningRoute;
  #served: readonly { readonly identity: RouteMember; readonly backends: readonly Member[] }[] = [];
  /** The backends of the served snapshot, for all websites. */
  current: readonly Member[] = [];
  /** The staged members are prepared in advance, so that a switch does not wait for that. */
  #staged: readonly Member[] = [];
  shunned: readonly string[] = [];
  /** The activations that sleep. Replicas wake one by one, and those that still sleep get no request meanwhile. */
  sleepers: readonly string[] | undefined;

  constructor(route: OwningRoute) {
    this.#route = route;
  }

  stage(snapshot: Snapshot | null): void {
    const serving = [...this.current, ...this.#route.share.members];
    this.#staged = (snapshot?.members ?? [])
      .flatMap((staged) => membersOf(staged, serving, this.#route))
      .filter((member) => !serving.includes(member));
  }

  /**
   * Opens as many connections to each staged member as the incumbent keeps open. No request is sent on them yet (I3).
   */
  connectAhead(): void {
    const count = Math.min(this.current[0]?.keptConnections ?? 0, LIMITS.connectionsAhead);
    if (count === 0) return;
    for (const member of this.#staged) member.connectAhead(count).catch((error: unknown) => this.#route.faulted(error));
  }

  switchTo(snapshot: Snapshot | null): void {
    const known = [...this.current, ...this.#route.share.members, ...this.#staged];
    this.#served = (snapshot?.members ?? []).map((staged) => ({
      identity: memberOf(staged),
      backends: membersOf(staged, known, this.#route),
    }));
    this.current = this.#served.flatMap(({ backends }) => backends);
  }

  identify(processes: Readonly<Record<string, MemberProcess>>): void {
    for (const { address, identity } of this.#held) {
      const process = processes[identity.activation];
      if (process !== undefined) address.identify(process);
    }
  }

  /**
   * The members, each with the reason why it gets no requests, if any. This includes an exit that no request has
   * noticed yet.
   */
  read(): readonly RouteMember[] {
    return this.#served.map(({ identity, backends }) => {
      const absent = backends
        .map(({ address, absence }) => address.ended ?? absence)
        .find((absence) => absence !== null && absence.kind !== 'busy');
      return absent ? { ...identity, absent: absent.because } : identity;
    });
  }

  /**
   * Counts the requests open to the incarnation, whether it is a member, a candidate or draining. A website that the
   * hold spares keeps getting requests, so nobody can wait for those to end.
   */
  open(incarnation: string): number {
    return [...this.#held, ...this.#route.share.members, ...this.#route.leaving.all]
      .filter((member) => member.identity.incarnation === incarnation)
      .reduce((sum, member) => sum + member.open, 0);
  }

  /** The requests, excluding streams and spared websites, that have been with the members for at least `ageMs`. */
  olderThan(ageMs: number): readonly Open[] {
    const untilMs = this.#route.clock.monotonicMs() - ageMs;
    return this.heldOpen.filter(({ request }) => request !== null && request.sentAtMs <= untilMs);
  }

  /** What is open at the members, except for the websites that the hold spares. */
  get heldOpen(): readonly Open[] {
    return this.#held.flatMap((member) => member.allOpen);
  }

  get #held(): readonly Member[] {
    return this.current.filter(({ website }) => this.#route.isHeld(website));
  }
}

/** How much is open at each activation, over all its websites. */
export function openByActivation(members: readonly Member[]): readonly { incarnation: string; open: number }[] {
  const counts = new Map<string, { incarnation: string; open: number }>();
  for (const { identity, open } of members) {
    const key = `${identity.incarnation} ${identity.activation}`;
    counts.set(key, { incarnation: identity.incarnation, open: open + (counts.get(key)?.open ?? 0) });
  }
  return [...counts.values()];
}
