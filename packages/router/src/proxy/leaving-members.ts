import type { Clock, Timers } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';
import type { Log } from '../log.ts';
import type { Member } from './member.ts';

interface DrainSurroundings {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Log;
}

/** The members that have left a route but still have open requests or streams. */
export class LeavingMembers {
  readonly #route: string;
  readonly #surroundings: DrainSurroundings;
  readonly #members = new Set<Member>();
  readonly #drains = new Map<Member, { readonly endsAtMs: number; readonly withdraw: () => void }>();

  constructor(route: string, surroundings: DrainSurroundings) {
    this.#route = route;
    this.#surroundings = surroundings;
  }

  get all(): readonly Member[] {
    return [...this.#members];
  }

  /** All are listed before the first leaves, so that an activation counts as drained only with its last website. */
  add(members: readonly Member[]): void {
    for (const member of members) this.#members.add(member);
    for (const member of members) member.leave();
  }

  delete(member: Member): void {
    this.#members.delete(member);
    this.#drains.get(member)?.withdraw();
    this.#drains.delete(member);
  }

  /**
   * After `withinMs`, closes whatever is still open to the incarnation. If called again, the earliest deadline applies.
   * Never blocks (F10).
   */
  drain(incarnation: string, withinMs: number): number {
    let open = 0;
    for (const member of this.#members) {
      if (member.identity.incarnation !== incarnation) continue;
      open += member.open;
      const endsAtMs = this.#surroundings.clock.monotonicMs() + withinMs;
      const before = this.#drains.get(member);
      // A repeated call only counts what is open. It never extends the deadline.
      if (before !== undefined && before.endsAtMs <= endsAtMs) continue;
      before?.withdraw();
      this.#drains.set(member, { endsAtMs, withdraw: this.#endDrain(member, withinMs) });
    }
    return open;
  }

  /**
   * Gives streams notice shortly before the deadline, so that their clients reconnect on their own. Then it cuts them.
   */
  #endDrain(member: Member, withinMs: number): () => void {
    const { incarnation } = member.identity;
    const noticeMs = Math.min(LIMITS.noticeMs, withinMs / 2);
    const withdrawNotice = this.#surroundings.timers.after(withinMs - noticeMs, () => member.notice());
    const withdrawCut = this.#surroundings.timers.after(withinMs, () => {
      this.#surroundings.log.write('drain-cut', { route: this.#route, incarnation, open: member.open });
      member.cut();
    });
    return () => {
      withdrawNotice();
      withdrawCut();
    };
  }
}
