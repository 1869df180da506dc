import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { absent } from '@idunn/kernel';
import type { FreezePort } from '../ports/freeze-port.ts';
import type { StopKind } from '../stops/record.ts';
import { LIMIT, mustSee } from './answers.ts';

/** A fleet without any stop. */
export interface FreezeHarness {
  readonly freeze: FreezePort;
  /** Changes a stop as an operator does, behind the port's back. `unreadable` damages it. */
  set(kind: StopKind, target: string, to: { by: string; reason: string } | 'clear' | 'unreadable'): Promise<void>;
}

const ADA = { by: 'ada', reason: 'release day' };

/** What the engine relies on of everything that reads freezes and holds. */
export function freezePortContract(name: string, make: (t: TestContext) => Promise<FreezeHarness>): void {
  describe(`freeze port: ${name}`, () => {
    for (const [kind, otherKind] of [
      ['freeze', 'hold'],
      ['hold', 'freeze'],
    ] as const) {
      const read = (port: FreezePort, which: StopKind, target = 'game') =>
        which === 'freeze' ? port.read(target, null) : port.readHold(target);

      test(`I8: a ${kind} is read anew each time, and says who, why and what clears it`, LIMIT, async (t) => {
        const harness = await make(t);
        assert.deepEqual(await read(harness.freeze, kind), absent);
        await harness.set(kind, 'game', ADA);
        const first = mustSee(await read(harness.freeze, kind));
        assert.partialDeepStrictEqual(first, { ...ADA, clearedBy: `idunn ${kind} clear game` });
        assert.equal(mustSee(await read(harness.freeze, kind)).record, first.record);
        await harness.set(kind, 'game', { ...ADA, reason: 'an incident' });
        assert.notEqual(mustSee(await read(harness.freeze, kind)).record, first.record);
        await harness.set(kind, 'game', 'clear');
        assert.deepEqual(await read(harness.freeze, kind), absent);
      });

      test(`I8: a ${kind} is no ${otherKind}, and stops no other target`, LIMIT, async (t) => {
        const harness = await make(t);
        await harness.set(kind, 'game', ADA);
        assert.deepEqual(await read(harness.freeze, otherKind), absent);
        assert.deepEqual(await read(harness.freeze, kind, 'other'), absent);
      });

      test(`I8, I10: a ${kind} that cannot be read is unknown until it is replaced`, LIMIT, async (t) => {
        const harness = await make(t);
        await harness.set(kind, 'game', 'unreadable');
        assert.equal((await read(harness.freeze, kind)).kind, 'unknown');
        assert.deepEqual(await read(harness.freeze, kind, 'other'), absent);
        await harness.set(kind, 'game', 'clear');
        assert.deepEqual(await read(harness.freeze, kind), absent);
      });
    }
  });
}
