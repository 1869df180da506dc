import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  isPastKeeping,
  noRings,
  RECEIPT_LIMIT,
  type ReceiptsRecord,
  type Rings,
  receiptsSchema,
  ringsSchema,
  withOlder,
  withReceipt,
} from './receipts.ts';

fc.configureGlobal({ seed: 1 });

const generated = (atMs: number): string => `op-${atMs.toString(16).padStart(12, '0')}-${'0'.repeat(32)}`;
const MAKERS = [generated, (n: number) => `deploy-${100_000 + n}`, (n: number) => `v1.${100_000 + n}`] as const;

/** The two records of a target, under this version or under `5ad3813b`, which knows only the first. */
class Records {
  receipts: ReceiptsRecord = { schema: 'idunn.receipts/v1', target: 'app', kept: [], evicted: null };
  rings: Rings = noRings('app');
  readonly operations = new Set<string>();
  #nowMs = 0;

  read = (): Promise<Rings> => withOlder(this.rings, this.receipts, async () => generated(this.#nowMs));

  olderRefuses(id: string): boolean {
    const { kept, evicted } = this.receipts;
    return (evicted !== null && id <= evicted) || (kept.length >= RECEIPT_LIMIT && id < (kept[0] ?? ''));
  }

  /** Submits `count` rising ids, and returns those that were accepted. */
  async submit(make: (n: number) => string, count: number, version: 'older' | 'newer' = 'newer'): Promise<string[]> {
    const accepted: string[] = [];
    for (let n = 0; n < count; n += 1) {
      const rings = await this.read();
      const id = make(this.#nowMs + 1);
      if (version === 'older' ? this.olderRefuses(id) : isPastKeeping(rings, id)) continue;
      this.#nowMs += 1;
      accepted.push(id);
      this.operations.add(id);
      const next = version === 'older' ? this.#olderAdds(id) : withReceipt(rings, id);
      [this.receipts, this.rings] = [next.receipts, next.rings];
      for (const dropped of next.dropped) this.operations.delete(dropped);
    }
    return accepted;
  }

  #olderAdds(id: string): ReturnType<typeof withReceipt> {
    const kept = [...this.receipts.kept, id].sort();
    const dropped = kept.length > RECEIPT_LIMIT ? kept.splice(0, 1) : [];
    const receipts = { ...this.receipts, kept, evicted: dropped[0] ?? this.receipts.evicted };
    return { receipts, rings: this.rings, dropped };
  }
}

test('I12: receipts are finite, and an id that may have been let go is never taken for a new one', async () => {
  const burst = fc.tuple(fc.constantFrom(...MAKERS), fc.constantFrom(3, 150, 270), fc.constantFrom('older', 'newer'));
  await fc.assert(
    fc.property(fc.array(burst, { minLength: 3, maxLength: 6 }), async (bursts) => {
      const records = new Records();
      const run: string[] = [];
      for (const [make, count, version] of bursts) {
        run.push(...(await records.submit(make, count, version)));
        receiptsSchema.parse(records.receipts);
        ringsSchema.parse(records.rings);
        const rings = await records.read();
        assert.deepEqual(rings.kept, [...records.operations].sort());
        for (const id of run.filter((one) => !records.operations.has(one))) {
          assert.ok(isPastKeeping(rings, id) && records.olderRefuses(id), id);
        }
      }
      assert.equal((await records.submit(generated, 1)).length, 1, 'no ids lock out a command without one');
      assert.ok(records.operations.size <= 2 * RECEIPT_LIMIT);
    }),
    { numRuns: 20 },
  );
});

test('ids that rise are always new, however many of either kind went before', async () => {
  const records = new Records();
  for (const make of [generated, MAKERS[1], MAKERS[2], generated]) {
    assert.equal((await records.submit(make, RECEIPT_LIMIT + 2)).length, RECEIPT_LIMIT + 2);
  }
  assert.equal(records.operations.size, 2 * RECEIPT_LIMIT);
});

test('an upgrade ends the lockout that chosen ids caused under an older version', async () => {
  const records = new Records();
  await records.submit(MAKERS[2], RECEIPT_LIMIT + 1, 'older');
  assert.deepEqual(await records.submit(generated, 1, 'older'), []);
  assert.equal((await records.submit(generated, 1)).length, 1);
});

test('I12: an id from a clock that was ahead stays refused after an older version evicted it', async () => {
  const records = new Records();
  const ahead = (atMs: number): string => generated(atMs + 86_400_000);
  const [evicted = ''] = await records.submit(ahead, RECEIPT_LIMIT / 2, 'older');
  await records.submit(MAKERS[2], RECEIPT_LIMIT / 2 + 1, 'older');
  assert.ok(!records.operations.has(evicted));
  assert.ok(isPastKeeping(await records.read(), evicted));
});
