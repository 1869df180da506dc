import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type HistoryDraft, openRecordStore, type RecordStore, systemClock } from '@idunn/kernel';
import { addSleepers } from '../../proofs/lib/sleepers.ts';
import { withFleet } from '../../proofs/lib/stage.ts';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';
import { type Benchmark, type Figure, timed } from '../lib/benchmark.ts';
import { answered, daemonStarts, killDaemon } from './daemon.ts';
import { at } from './figures.ts';

const PAGE = 50;
const SUBJECTS = 1_000;
const APPENDS = 100;
const BATCH = 1_000;
/** Its page is the oldest entries, so a search from the newest would read them all. */
const OLDEST = 'oldest';

export const benchmark: Benchmark = {
  about: 'reading, appending, verifying and starting over a history of 1,000 to 1,000,000 entries',
  run: ({ quick, note }) =>
    withFleet(async (fleet) => {
      await fleet.daemon();
      await addSleepers(fleet, 1, note);
      const { entries } = await answered(fleet.client.history({ subject: 'sleeper-1' }));
      const file = join(fleet.work, 'state/records.sqlite');
      const figures: Figure[] = [];
      for (const size of quick ? [1_000, 10_000] : [1_000, 10_000, 100_000, 1_000_000]) {
        note(`${size} entries`);
        await killDaemon(fleet);
        const stored = await storeFigures(file, size);
        stored.push(at(size)('size on disk', 'Idunn', [(await stat(file)).size / 2 ** 20], 'MiB'));
        figures.push(...(await daemonFigures(fleet, size)), ...stored);
      }
      const copies = `The entries are copies of the ${entries.length} of one deployment, spread over 1,000 subjects.`;
      return { figures, axis: 'entries', conditions: [copies, 'The store is in the page cache.'] };
    }),
};

async function storeFigures(file: string, size: number): Promise<Figure[]> {
  const store = await openRecordStore({ file, kinds: [], clock: systemClock() });
  try {
    const models = await store.history({ subject: 'sleeper-1' });
    const draft = (number: number, subject = `service-${number % SUBJECTS}`): HistoryDraft => {
      const { kind, actor, tenant, atMs, body } = models[number % models.length] ?? assert.fail('no model');
      return { kind, subject, actor, tenant, atMs, body };
    };
    const drafts = (length: number, from: number, subject?: string): HistoryDraft[] =>
      Array.from({ length }, (_, index) => draft(from + index, subject));
    if ((await store.history({ subject: OLDEST, limit: 1 })).length === 0) await append(store, drafts(PAGE, 0, OLDEST));
    const [newest] = await store.history({ newestFirst: true, limit: 1 });
    for (let count = newest?.sequence ?? 0; count < size - APPENDS; count += BATCH) {
      await append(store, drafts(Math.min(BATCH, size - APPENDS - count), count));
    }
    const appends = await timed(APPENDS, (round) => append(store, [draft(round)]));
    const verifying = timed(1, async () => assert.ok((await store.verifyHistory()) >= size));
    const meanwhile = await timed(5, (round) => append(store, [draft(round)]));
    return [
      at(size)('append', 'alone', appends),
      at(size)('append', 'while verifying', meanwhile),
      at(size)('verifying the chain', 'Idunn', await verifying),
    ];
  } finally {
    await store.close();
  }
}

const append = async (store: RecordStore, history: readonly HistoryDraft[]): Promise<void> =>
  assert.equal((await store.commit({ mutations: [], history })).kind, 'committed');

async function daemonFigures(fleet: Fleet, size: number): Promise<Figure[]> {
  const { startMs } = await daemonStarts(fleet, 3);
  const page = (of: { subject?: string }) =>
    timed(100, async () =>
      assert.equal((await answered(fleet.client.history({ ...of, limit: PAGE }))).entries.length, PAGE),
    );
  return [
    at(size)(`page of ${PAGE} entries`, 'newest', await page({})),
    at(size)(`page of ${PAGE} entries`, 'one subject', await page({ subject: OLDEST })),
    at(size)('start of the daemon', 'Idunn', startMs),
  ];
}
