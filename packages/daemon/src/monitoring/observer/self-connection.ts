import type { ChannelPort, ObserverPort, WorkloadPort } from '@idunn/authority';
import type { Timers } from '@idunn/kernel';

const RETRY_MS = { first: 50, most: 2_000 };

/**
 * Keeps the lease connections to the observer's own processes open. The daemon judges the observer's readiness itself,
 * and gets the observer's presence only over these connections. An unreachable process is retried until it is seen to
 * be gone (I10).
 */
export function selfConnection(parts: {
  readonly target: string;
  readonly channel: ChannelPort;
  readonly workload: WorkloadPort;
  readonly timers: Timers;
}): { hold(activation: string): void; stop(): void } {
  const { target, channel, workload, timers } = parts;
  const retries = new Map<string, { cancel: () => void }>();
  let stopped = false;

  async function connectWithRetry(activation: string, retryMs: number): Promise<void> {
    const result = await tryOnce(activation);
    if (result === 'gone') retries.delete(activation);
    const retry = retries.get(activation);
    if (result === 'open' || stopped || retry === undefined) return;
    const nextRetryMs = Math.min(retryMs * 2, RETRY_MS.most);
    retry.cancel = timers.after(retryMs, () => void connectWithRetry(activation, nextRetryMs));
  }

  /** An exception from the driver proves nothing (I10), so the caller retries. */
  async function tryOnce(activation: string): Promise<'open' | 'gone' | 'not-yet'> {
    try {
      const sighting = await workload.find(target, activation);
      if (sighting.kind !== 'seen') return sighting.kind === 'absent' ? 'gone' : 'not-yet';
      return (await channel.open(sighting.value)).ok ? 'open' : 'not-yet';
    } catch {
      return 'not-yet';
    }
  }

  function hold(activation: string): void {
    if (stopped || retries.has(activation)) return;
    retries.set(activation, { cancel: () => undefined });
    void connectWithRetry(activation, RETRY_MS.first);
  }

  channel.subscribe((event) => {
    const retry = event.kind === 'closed' && !stopped ? retries.get(event.activation) : undefined;
    if (retry === undefined) return;
    retry.cancel();
    retry.cancel = timers.after(RETRY_MS.first, () => void connectWithRetry(event.activation, RETRY_MS.first));
  });

  return {
    hold,
    stop() {
      stopped = true;
      for (const { cancel } of retries.values()) cancel();
    },
  };
}

/** Wraps the observer's port, so that `hold` opens a connection to each activation that is published. */
export const withConnection = (port: ObserverPort, hold: (activation: string) => void): ObserverPort => ({
  publishExpected: (key, expected) => port.publishExpected(key, expected),
  async publishActivation(activation, observed) {
    const published = await port.publishActivation(activation, observed);
    if (published.ok) hold(activation.activation);
    return published;
  },
  demote: (key, activation) => port.demote(key, activation),
  withdraw: (key) => port.withdraw(key),
  read: (key) => port.read(key),
  subscribe: (listener) => port.subscribe(listener),
});
