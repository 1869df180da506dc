import type { WorkloadHandle } from '@idunn/authority';
import type { Clock, Timers } from '@idunn/kernel';
import type { AgentPorts } from './agent-ports.ts';
import { type AgentEvent, PROGRAMS_LIMIT } from './events.ts';

export const REPORT_MS = 1_000;

/** The agent's side of `PresenceCopy`. Forwards the drivers' events, and reports up to when it has listened. */
export function createReporter(
  { workload, channel }: Pick<AgentPorts, 'workload' | 'channel'>,
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
  tell: (event: AgentEvent) => void,
) {
  /** The followed activations, with the time when following began. */
  const followed = new Map<string, number>();
  let withdraw: (() => void) | null = null;
  let isAttached = false;

  function heard(activation: string) {
    const read = channel.presence(activation);
    if (read.kind !== 'seen') return null;
    return { presence: read.value.presence, atMs: clock.monotonicMs() - read.value.ageMs };
  }

  function follow({ target, activation }: Pick<WorkloadHandle, 'target' | 'activation'>): void {
    if (!isAttached) return;
    if (!followed.has(activation) && followed.size < PROGRAMS_LIMIT) followed.set(activation, clock.monotonicMs());
    const newest = heard(activation);
    if (newest !== null) tell({ kind: 'presence', target, activation, ...newest });
    reportLater();
  }

  // A report covers only the time before its timer was set. When the timer fires, even an agent that was paused has
  // read its sockets.
  function reportLater(): void {
    const nowMs = clock.monotonicMs();
    withdraw ??= timers.after(REPORT_MS, () => {
      withdraw = null;
      const programs = [...followed].map(([activation, sinceMs]) => {
        const span = channel.listened?.(activation) ?? { sinceMs, untilMs: nowMs };
        const heardAtMs = heard(activation)?.atMs ?? null;
        return { activation, heardAtMs, sinceMs: span.sinceMs, untilMs: Math.min(span.untilMs, nowMs) };
      });
      tell({ kind: 'report', programs });
      if (programs.length > 0) reportLater();
    });
  }

  workload.subscribe((event) => {
    if (event.kind === 'died') followed.delete(event.activation);
    if (event.kind !== 'pods-changed') tell({ ...event, kind: event.kind });
  });
  channel.subscribe((event) => (event.kind === 'presence' ? follow(event) : tell(event)));
  return {
    follow,
    forget: (activation: string): void => void followed.delete(activation),
    /** Forgets the followed programs, because the daemon registers them again in each session. */
    reset(attached: boolean): void {
      isAttached = attached;
      followed.clear();
      withdraw?.();
      withdraw = null;
    },
  };
}
