import {
  type Header,
  type Mutation,
  type Outcome,
  type RecordStore,
  type StoredRecord,
  StoreFault,
} from '@idunn/kernel';
import {
  type AnchorRecord,
  decidePublication,
  type IncarnationKey,
  type IncarnationRecord,
  incarnationKey,
  type ObserverRequest,
  type PublicationChange,
} from '@idunn/readiness';
import { type ProgressRecord, recordKey } from './records.ts';

/** What the daemon has published to the observer, in memory and on disk. */
export interface ObserverLedger {
  readonly era: number;
  readonly requestSequence: number;
  incarnations(): Iterable<readonly [IncarnationKey, IncarnationRecord]>;
  incarnation(key: IncarnationKey): IncarnationRecord | null;
  anchor(target: string): AnchorRecord | null;
  /**
   * Applies a request with a rising `sequence`. Reads of the ledger show it at once. `durable` resolves when it is on
   * disk, and only then may it be acknowledged. If the write fails, `durable` rejects and the observer exits, because
   * its memory is ahead of its store (F28).
   */
  carryOut(
    request: ObserverRequest,
    sequence: number,
  ): { readonly outcome: Outcome<PublicationChange>; readonly durable: Promise<void> };
}

const PROGRESS = recordKey('progress', 'observer');

/** Loads the ledger and durably begins a new era. Throws `StoreFault`. */
export async function openLedger(store: RecordStore, audience: Header['audience']): Promise<ObserverLedger> {
  const incarnations = new Map<IncarnationKey, IncarnationRecord>();
  const anchors = new Map<string, AnchorRecord>();
  for await (const { key, value } of everyRecord(store, 'incarnation')) {
    const record = value as unknown as IncarnationRecord;
    const incarnation = incarnationKey(record.expected);
    // Ignore a record that is stored under a bare target name, or under any key but its own.
    if (key.id === incarnation) incarnations.set(incarnation, record);
  }
  for await (const { key, value } of everyRecord(store, 'anchor')) {
    anchors.set(key.id, value as unknown as AnchorRecord);
  }
  const before = (await store.get(PROGRESS))?.value as ProgressRecord | undefined;
  const era = (before?.era ?? 0) + 1;
  let requestSequence = before?.requestSequence ?? 0;
  await write(store, [progress(era, requestSequence)]);

  return {
    era,
    get requestSequence() {
      return requestSequence;
    },
    incarnations: () => incarnations.entries(),
    incarnation: (key) => incarnations.get(key) ?? null,
    anchor: (target) => anchors.get(target) ?? null,
    carryOut(request, sequence) {
      requestSequence = sequence;
      const view = {
        audience,
        incarnations: incarnations.size,
        incarnation: (key: IncarnationKey) => incarnations.get(key) ?? null,
        anchor: (target: string) => anchors.get(target) ?? null,
      };
      const outcome = decidePublication(view, request);
      if (outcome.ok) apply(outcome.value, incarnations, anchors);
      // Persist the sequence of a refused request too, so that it cannot be replayed (I5).
      return { outcome, durable: write(store, [...mutationsOf(outcome), progress(era, sequence)]) };
    },
  };
}

function apply(
  change: PublicationChange,
  incarnations: Map<IncarnationKey, IncarnationRecord>,
  anchors: Map<string, AnchorRecord>,
): void {
  switch (change.kind) {
    case 'anchor':
      anchors.set(change.target, change.next);
      return;
    case 'anchor-removed':
      anchors.delete(change.target);
      return;
    case 'incarnation':
      if (change.next === null) incarnations.delete(change.key);
      else incarnations.set(change.key, change.next);
      return;
    case 'none':
      return;
  }
}

function mutationsOf(outcome: Outcome<PublicationChange>): readonly Mutation[] {
  if (!outcome.ok || outcome.value.kind === 'none') return [];
  const change = outcome.value;
  if (change.kind === 'anchor-removed') return [{ key: recordKey('anchor', change.target), expect: 'any', next: null }];
  const key = change.kind === 'anchor' ? recordKey('anchor', change.target) : recordKey('incarnation', change.key);
  return [{ key, expect: 'any', next: change.next }];
}

const progress = (era: number, requestSequence: number): Mutation => ({
  key: PROGRESS,
  expect: 'any',
  next: { schema: 'idunn.observer-progress/v1', era, requestSequence } satisfies ProgressRecord,
});

/** An uncertain commit is a fault too. The next run reads what was really stored. */
async function write(store: RecordStore, mutations: readonly Mutation[]): Promise<void> {
  const result = await store.commit({ mutations });
  if (result.kind !== 'committed') {
    const because = result.kind === 'unknown' ? result.because : 'another program wrote to it';
    throw new StoreFault('store-write-failed', `The observer's store was not written: ${because}.`);
  }
}

const PAGE = 1_000;

async function* everyRecord(store: RecordStore, kind: 'incarnation' | 'anchor'): AsyncGenerator<StoredRecord> {
  for (let after = ''; ;) {
    const page = await store.list('journal', kind, { after, limit: PAGE });
    yield* page;
    const last = page.at(-1);
    if (last === undefined || page.length < PAGE) return;
    after = last.key.id;
  }
}
