import { absent, type Clock, type Evidence, seen, unknown } from '@idunn/kernel';
import type { Presence } from '@idunn/readiness';
import type { Caller } from '../connection.ts';
import { type AgentEventOf, PROGRAMS_LIMIT } from './events.ts';

interface Span {
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** What the agent has reported in this session. Every moment in it is on the daemon's clock. */
export class PresenceCopy {
  readonly #caller: Pick<Caller, 'standing' | 'toOwnMs'>;
  readonly #clock: Clock;
  readonly #heard = new Map<string, { readonly presence: Presence; readonly atMs: number }>();
  readonly #spans = new Map<string, Span>();
  #sinceMs: number;

  constructor(caller: Pick<Caller, 'standing' | 'toOwnMs'>, clock: Clock) {
    this.#caller = caller;
    this.#clock = clock;
    this.#sinceMs = clock.monotonicMs();
  }

  /** Converts an agent's timestamp to the daemon's clock, capped at the present. */
  toOwnMs(agentMs: number): number {
    return Math.min(this.#caller.toOwnMs(agentMs), this.#clock.monotonicMs());
  }

  presence(activation: string, isOpen: boolean): Evidence<{ readonly presence: Presence; readonly ageMs: number }> {
    if (this.#caller.standing().kind !== 'attached') return unknown('its machine is silent');
    const heard = this.#heard.get(activation);
    if (heard !== undefined) return seen({ presence: heard.presence, ageMs: this.#clock.monotonicMs() - heard.atMs });
    return isOpen ? absent : unknown('its machine has reported no connection to the program');
  }

  /**
   * The period in which the agent listened to the program. It ends at the last report, so a late or missing report
   * never counts as the program's silence (I10).
   */
  listened(activation: string): Span {
    const span = this.#spans.get(activation);
    const nowMs = this.#clock.monotonicMs();
    if (span === undefined) return { sinceMs: nowMs, untilMs: nowMs };
    const sinceMs = Math.max(span.sinceMs, this.#sinceMs);
    return { sinceMs, untilMs: Math.max(sinceMs, span.untilMs) };
  }

  hear({ activation, presence, atMs }: AgentEventOf<'presence'>): void {
    if (this.#heard.size >= PROGRAMS_LIMIT && !this.#heard.has(activation)) return;
    this.#heard.set(activation, { presence, atMs: this.toOwnMs(atMs) });
  }

  report({ programs }: AgentEventOf<'report'>): void {
    const before = new Map(this.#heard);
    this.#heard.clear();
    this.#spans.clear();
    for (const { activation, heardAtMs, sinceMs, untilMs } of programs) {
      this.#spans.set(activation, { sinceMs: this.toOwnMs(sinceMs), untilMs: this.toOwnMs(untilMs) });
      const presence = before.get(activation)?.presence;
      if (presence === undefined || heardAtMs === null) continue;
      this.#heard.set(activation, { presence, atMs: this.toOwnMs(heardAtMs) });
    }
  }

  forget(activation: string): void {
    this.#heard.delete(activation);
  }

  /** Called when a program's message was lost. Silence before now no longer counts. */
  missed(): void {
    this.#sinceMs = this.#clock.monotonicMs();
  }

  clear(): void {
    this.report({ kind: 'report', programs: [] });
    this.missed();
  }
}
