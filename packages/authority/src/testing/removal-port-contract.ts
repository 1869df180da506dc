import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { Plan } from '@idunn/config';
import { absent } from '@idunn/kernel';
import type { LeasePort } from '../ports/lease-port.ts';
import type { RemovalPort } from '../ports/removal-port.ts';
import { LIMIT, must } from './answers.ts';

/** A target that is down. The files of an ended activation are left, and its state has no lease rows yet. */
export interface RemovalHarness {
  readonly removal: RemovalPort;
  readonly lease: LeasePort;
  /** The plan that served last. */
  readonly plan: Plan;
  /** Whether the activation's files exist, found out without the port. */
  readonly hasFiles: () => boolean;
}

const BY = { actor: 'ada', tenant: 'home' };

/** What the engine relies on of every driver that removes a target (I1, I6). */
export function removalPortContract(name: string, make: (t: TestContext) => Promise<RemovalHarness>): void {
  async function claimed(t: TestContext, owner?: string) {
    const harness = await make(t);
    const { lease, plan } = harness;
    const state = plan.state ?? assert.fail('the harness keeps no state');
    const { target } = plan;
    const claim = { fleet: owner ?? plan.fleet, target, stateId: state.stateId, highestEpoch: 0 };
    must(await lease.prepare(state));
    must(await lease.writeClaim(state, { schema: 'idunn.owner-claim/v1', ...claim }, null));
    const read = async () => [await lease.read(state), await lease.readClaim(state)];
    return { ...harness, target, read, before: await read() };
  }

  describe(`removal port: ${name}`, () => {
    test('files and state go separately, and only those of its own target; a repeat is harmless', LIMIT, async (t) => {
      const { removal, hasFiles, target, read, before } = await claimed(t);
      must(await removal.removeState('another'));
      must(await removal.removeFiles('another', BY));
      assert.equal(hasFiles(), true);
      must(await removal.removeFiles(target, BY));
      assert.deepEqual([hasFiles(), await read()], [false, before]);
      must(await removal.removeState(target));
      assert.deepEqual(await read(), [absent, absent]);
      must(await removal.removeState(target));
      must(await removal.removeFiles(target, BY));
    });

    test('I1: a state that another owner has claimed stays, and the removal goes on', LIMIT, async (t) => {
      const { removal, target, read, before } = await claimed(t, 'another-fleet');
      must(await removal.removeState(target));
      assert.deepEqual(await read(), before);
    });
  });
}
