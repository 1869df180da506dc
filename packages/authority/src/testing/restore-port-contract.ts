import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { Plan } from '@idunn/config';
import { seen } from '@idunn/kernel';
import type { LeasePort, OwnerClaim } from '../ports/lease-port.ts';
import type { RestorePort } from '../ports/restore-port.ts';
import { codeOf, LIMIT, must, mustSee } from './answers.ts';

/** A state that nobody has claimed, with prepared lease rows, and no process. */
export interface RestoreHarness {
  /** The port of a new daemon; the one before it is dead. */
  readonly daemon: () => RestorePort;
  readonly lease: LeasePort;
  readonly plan: Plan;
  readonly files: { readonly good: string; readonly damaged: string };
}

/** What the engine relies on of every driver that restores (I1, I6). One story, because each real step is dear. */
export function restorePortContract(name: string, make: (t: TestContext) => Promise<RestoreHarness>): void {
  describe(`restore port: ${name}`, () => {
    test('a refusal leaves the old state; a restore takes effect once, whoever repeats it', LIMIT, async (t) => {
      const { daemon, lease, plan, files } = await make(t);
      const state = plan.state ?? assert.fail('the harness keeps no state');
      const { fleet, target } = plan;
      const { stateId, schema: stateSchema } = state;
      const theirs: OwnerClaim = { schema: 'idunn.owner-claim/v1', fleet: 'other', target, stateId, highestEpoch: 3 };
      must(await lease.writeClaim(state, theirs, null));
      const read = async () => ({ rows: mustSee(await lease.read(state)), claim: await lease.readClaim(state) });
      const before = await read();

      const first = daemon();
      const asked = { id: 'tx-1', plan, file: files.good };
      assert.equal(codeOf(await first.verify({ ...asked, file: files.damaged }, t.signal)), 'backup-damaged');
      const { digest, ...verified } = must(await first.verify(asked, t.signal));
      assert.equal(verified.stateSchema, stateSchema);
      const request = { ...asked, digest, epoch: 50, stateSchema, over: theirs, actor: 'ada', askedAtMs: 0 };
      assert.equal(codeOf(await first.replace({ ...request, digest: 'another' }, t.signal)), 'restore-failed');
      assert.deepEqual(await read(), before);

      const replaced = must(await daemon().replace(request, t.signal));
      assert.notDeepEqual(replaced.keptIn, []);
      const { rows, claim } = await read();
      const row = { stateId, epoch: 50, activation: null, release: null, stateSchema, nonce: null };
      assert.deepEqual(rows, Object.fromEntries(Object.keys(before.rows).map((store) => [store, row])));
      assert.deepEqual(claim, seen({ ...theirs, fleet, highestEpoch: 50 }));

      must(await lease.writeNonce(state, 'written-since'));
      const since = await read();
      assert.deepEqual(must(await daemon().replace(request, t.signal)), replaced);
      assert.deepEqual(await read(), since);
    });
  });
}
