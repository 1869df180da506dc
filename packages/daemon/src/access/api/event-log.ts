import type { EngineEvent } from '@idunn/authority';
import type { DeepReadonly, RegionEventAnswer } from '@idunn/client';

export interface NumberedEvent {
  readonly id: string;
  readonly event: EngineEvent | DeepReadonly<RegionEventAnswer>;
}

/** How many events are kept for clients that reconnect. A client that missed more gets a snapshot. */
const KEPT_EVENTS = 4_096;

/** This daemon process's newest events, numbered so that a client can resume with Last-Event-ID. */
export class EventLog {
  readonly daemonId: string;
  readonly #events: NumberedEvent[] = [];
  readonly #listeners = new Set<(numbered: NumberedEvent) => void>();
  #next = 1;

  /** `daemonId` is unique to each daemon process, so that an earlier daemon's event ids never match. */
  constructor(daemonId: string) {
    this.daemonId = daemonId;
  }

  append(event: NumberedEvent['event']): void {
    const numbered = { id: `${this.daemonId}:${this.#next++}`, event };
    this.#events.push(numbered);
    if (this.#events.length > KEPT_EVENTS) this.#events.shift();
    for (const listener of this.#listeners) listener(numbered);
  }

  /** The events after `id`, or `null` if the log no longer has all of them. */
  since(id: string): readonly NumberedEvent[] | null {
    const [daemonId, number] = splitId(id);
    if (daemonId !== this.daemonId || number === null || number >= this.#next) return null;
    const oldest = this.#next - this.#events.length;
    return number + 1 < oldest ? null : this.#events.slice(number + 1 - oldest);
  }

  /** The progress of one transaction, as far as it is still kept. */
  progressOf(transaction: string): readonly NumberedEvent['event'][] {
    return this.#events.flatMap(({ event }) =>
      event.event === 'progress' && event.transaction === transaction ? [event] : [],
    );
  }

  subscribe(listener: (numbered: NumberedEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

export function splitId(id: string): [string, number | null] {
  const colon = id.lastIndexOf(':');
  const number = Number(id.slice(colon + 1));
  return [id.slice(0, colon), Number.isSafeInteger(number) && number > 0 ? number : null];
}
