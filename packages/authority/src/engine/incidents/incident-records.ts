import { type HistoryDraft, type Moment, type Mutation, StoreFault } from '@idunn/kernel';
import { INCIDENT_CODES } from '../../model/incident-code.ts';
import { type IncidentRecord, incidentKey } from '../../records/incident.ts';
import type { IncidentEvent } from '../api.ts';
import { type Journal, put } from '../journal.ts';
import { dropIncident, eventOf, historyOf, putIncident } from './incident-events.ts';

/** Maximum number of closed incidents awaiting notification. The oldest are dropped first, but stay in the history. */
export const CLOSED_LIMIT = 256;

export interface StoredIncident {
  readonly record: IncidentRecord;
  readonly generation: number;
  /** Set if the incident is stored as flapping. */
  readonly longestPauseMs?: number | undefined;
}

/**
 * The stored incidents, with a copy in memory. A failed write throws `StoreFault`, and the caller must then call `read`
 * again.
 */
export class IncidentRecords {
  readonly #journal: Journal;
  readonly #open = new Map<string, StoredIncident>();
  /** Closed incidents that not every notifier has acknowledged, by id. The id is also the record's key. */
  readonly #closed = new Map<string, StoredIncident>();

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  get open(): ReadonlyMap<string, StoredIncident> {
    return this.#open;
  }

  closedAt(id: string): Moment | undefined {
    return this.#closed.get(id)?.record.closedAt;
  }

  async read(): Promise<void> {
    const [flapping, ...recorded] = await Promise.all([
      this.#journal.all('flapping'),
      this.#journal.all('incident'),
      this.#journal.all('later-incident'),
      this.#journal.all('further-incident'),
    ]);
    const pauses = new Map(flapping.map(({ value }) => [value.incident, value.longestPauseMs]));
    this.#open.clear();
    this.#closed.clear();
    // Sort in write order, so that the oldest closed incidents come first.
    for (const { value, generation } of recorded.flat().toSorted((a, b) => a.generation - b.generation)) {
      const code = INCIDENT_CODES.find((known) => known === value.code);
      // Skip an unknown code, which a later version of Idunn has recorded.
      if (code === undefined) continue;
      const kept = { record: { ...value, code }, generation, longestPauseMs: pauses.get(value.id) };
      if (value.closedAt === undefined) this.#open.set(incidentKey(value.target, code), kept);
      else this.#closed.set(value.id, kept);
    }
  }

  /** All unacknowledged open and close events, in order for each incident. */
  untold(): readonly IncidentEvent[] {
    return [...this.#closed.values(), ...this.#open.values()]
      .map(({ record }) => record)
      .sort((a, b) => a.openedAt.wallMs - b.openedAt.wallMs)
      .flatMap((record) => [
        ...(record.told ? [] : [eventOf('opened', record, record.openedAt)]),
        ...(record.closedAt === undefined ? [] : [eventOf('closed', record, record.closedAt)]),
      ]);
  }

  async told(id: string, state: IncidentEvent['state']): Promise<void> {
    const over = this.#closed.get(id);
    if (state === 'closed') return over === undefined ? undefined : this.#forget(id, over);
    const [key, kept] = [...this.#open].find(([, { record }]) => record.id === id) ?? [id, over];
    if (kept === undefined) return;
    const record = { ...kept.record, told: true };
    const generation = await this.commit([putIncident(key, record, kept.generation)], []);
    (over === undefined ? this.#open : this.#closed).set(key, { ...kept, record, generation });
  }

  async add(key: string, record: IncidentRecord, now: Moment): Promise<void> {
    const opened = historyOf('incident.opened', record, now);
    const generation = await this.commit([putIncident(key, record, 'absent')], [opened]);
    this.#open.set(key, { record, generation });
  }

  async noteFlapping(key: string, kept: StoredIncident, longestPauseMs: number): Promise<void> {
    const { id: incident, target } = kept.record;
    await this.commit([put('flapping', key, { schema: 'idunn.flapping/v1', target, incident, longestPauseMs })], []);
    this.#open.set(key, { ...kept, longestPauseMs });
  }

  /** With `keepsEnd`, the record stays until the notifiers acknowledge the closing. */
  async close(key: string, kept: StoredIncident, closedAt: Moment, keepsEnd: boolean): Promise<void> {
    const record = { ...kept.record, closedAt };
    const mutations = [
      ...(keepsEnd ? [putIncident(record.id, record, 'absent')] : []),
      dropIncident(key, record, kept.generation),
      ...(kept.longestPauseMs === undefined ? [] : [put('flapping', key, null)]),
    ];
    const generation = await this.commit(mutations, [historyOf('incident.closed', record, closedAt)]);
    if (keepsEnd) this.#closed.set(record.id, { record, generation });
    this.#open.delete(key);
  }

  async trimClosed(): Promise<void> {
    const [oldest] = this.#closed;
    if (oldest !== undefined && this.#closed.size > CLOSED_LIMIT) await this.#forget(...oldest);
  }

  /** Returns the generation of the first record. */
  async commit(mutations: readonly Mutation[], history: readonly HistoryDraft[]): Promise<number> {
    const result = await this.#journal.commit(mutations, history);
    if (result.kind === 'committed') return result.generations[0] ?? 0;
    throw new StoreFault(
      'store-write-failed',
      `the incident ${mutations[0]?.key.id ?? 'of the store'}: ${result.kind}`,
    );
  }

  async #forget(id: string, { record, generation }: StoredIncident): Promise<void> {
    await this.commit([dropIncident(id, record, generation)], []);
    this.#closed.delete(id);
  }
}
