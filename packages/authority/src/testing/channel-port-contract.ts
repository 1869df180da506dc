import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { ChannelPort } from '../ports/channel-port.ts';
import type { WorkloadHandle, WorkloadPort } from '../ports/workload-port.ts';
import { codeOf, eventsOf, LIMIT, must, mustSee } from './answers.ts';
import type { LeaseHarness } from './lease-port-contract.ts';

/** A started program that embeds Idunn and writes once it may. Its lease rows name nobody, and no channel is open. */
export interface ChannelHarness extends LeaseHarness {
  readonly channel: ChannelPort;
  readonly workload: Pick<WorkloadPort, 'stop'>;
  readonly handle: WorkloadHandle;
}

const WITHIN_MS = 20_000;
const RELINQUISH = { requestId: 'rq-1', epoch: 1, termMs: 60_000 };

/** What the engine relies on of every connection to a program that speaks the lease protocol. */
export function channelPortContract(name: string, make: (t: TestContext) => Promise<ChannelHarness>): void {
  async function opened(t: TestContext) {
    const harness = await make(t);
    const { channel, handle, state } = harness;
    const { activation } = handle;
    const events = eventsOf(channel);
    must(await channel.open(handle));
    return { ...harness, activation, events, grant: { activation, stateId: state.stateId, epoch: 1 } };
  }

  describe(`channel port: ${name}`, () => {
    test('I1: a program echoes the nonce, takes its grant, says so and relinquishes', LIMIT, async (t) => {
      const { channel, lease, state, handle, activation, events, grant } = await opened(t);
      must(await channel.open(handle));
      must(await lease.writeNonce(state, 'n1'));
      const nonces = Object.fromEntries(state.stores.map(({ id }) => [id, 'n1']));
      assert.deepEqual(mustSee(await channel.echo(activation, 'n1', WITHIN_MS)), nonces);
      const to = { epoch: 1, activation, release: null, stateSchema: state.schema };
      await lease.swap(state, { from: { epoch: 0, activation: null }, to, deadlineMs: WITHIN_MS });
      must(await channel.grant(activation, grant));
      await events.until((event) => event.kind === 'presence' && event.presence.state === 'active');
      // The local copy holds what an event has told.
      assert.partialDeepStrictEqual(mustSee(channel.presence(activation)).presence, { state: 'active', epoch: 1 });
      await events.until((event) => event.kind === 'first-write' && event.epoch === 1);
      must(await channel.grant(activation, grant));
      const answer = await channel.relinquish(activation, RELINQUISH, WITHIN_MS);
      assert.ok(answer.kind === 'relinquished' && answer.lastWriteAtMs !== null);
    });

    test('I10: a closed channel claims nothing, and can be opened again', LIMIT, async (t) => {
      const { channel, handle, activation, grant } = await opened(t);
      await channel.close(activation);
      assert.notEqual(channel.presence(activation).kind, 'seen');
      assert.equal((await channel.echo(activation, 'n1', 10)).kind, 'unknown');
      assert.equal((await channel.relinquish(activation, RELINQUISH, 10)).kind, 'silent');
      assert.equal(codeOf(await channel.grant(activation, grant)), 'channel-closed');
      must(await channel.open(handle));
      mustSee(await channel.echo(activation, 'n1', WITHIN_MS));
    });

    test('the end of the program closes its channel for good', LIMIT, async (t) => {
      const { channel, workload, handle, activation, events } = await opened(t);
      await workload.stop(handle, 0);
      await events.until((event) => event.kind === 'closed' && event.activation === activation);
      assert.notEqual(channel.presence(activation).kind, 'seen');
      assert.equal((await channel.open(handle)).ok, false);
    });
  });
}
