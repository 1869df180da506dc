import assert from 'node:assert/strict';
import type { Evidence, Outcome } from '@idunn/kernel';

/** A driver that never answers fails its test after this time. */
export const LIMIT = { timeout: 60_000 };

export const must = <T>(outcome: Outcome<T>): T =>
  outcome.ok ? outcome.value : assert.fail(`refused as ${outcome.refusal.code}: ${outcome.refusal.reason}`);

export const mustSee = <T>(evidence: Evidence<T>): T =>
  evidence.kind === 'seen' ? evidence.value : assert.fail(`not seen: ${JSON.stringify(evidence)}`);

export const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);

/** Subscribes once. `until` waits for an event that fits, past or coming. */
export function eventsOf<Event>(port: { subscribe(listener: (event: Event) => void): void }) {
  const all: Event[] = [];
  let next = Promise.withResolvers<void>();
  port.subscribe((event) => {
    all.push(event);
    next.resolve();
    next = Promise.withResolvers();
  });
  async function until(fits: (event: Event) => boolean): Promise<void> {
    while (!all.some(fits)) await next.promise;
  }
  return { all, until };
}
