import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { absent, seen } from '@idunn/kernel';
import type { ShareOrder } from '../ports/share-port.ts';
import { LIMIT, must, mustSee } from './answers.ts';
import type { RouteHarness } from './route-port-contract.ts';

export interface ShareHarness extends Pick<RouteHarness, 'route' | 'contracts' | 'members'> {
  /** One read of that client through the first route; resolves, once it is answered, with who served it. */
  readonly send: (client: number) => Promise<string>;
  /** Resolves once a backend works on a read of that client. The read is never answered. */
  readonly sendEndless: (client: number) => Promise<void>;
  /** Lets time pass until it holds. */
  readonly until: (holds: () => Promise<boolean>) => Promise<void>;
}

const CLIENTS = Array.from({ length: 60 }, (_, index) => index + 1);

/** What a rollout relies on of every proxy that can share a route. */
export function sharePortContract(name: string, make: (t: TestContext) => Promise<ShareHarness>): void {
  async function serving(t: TestContext) {
    const harness = await make(t);
    const { route, contracts, members } = harness;
    const [web, [old, next]] = [contracts[0].name, members];
    const publish = async (member = old) =>
      must(await route.publish(must(await route.stage(web, contracts[0], [member]))));
    const order = { rollout: 'r', candidate: next, percent: 100, by: 'client', readsOnly: false, window: 'w' };
    const timed = { ...order, counting: true, settleMs: 60_000, termMs: 60_000 };
    const share = async (more: Partial<ShareOrder> | null) =>
      must((await route.share?.(web, more && { ...timed, ...more })) ?? assert.fail());
    const read = async () => (await route.tally?.(web)) ?? assert.fail();
    const tally = async () => mustSee(await read());
    await publish();
    return { ...harness, web, old, next, publish, share, read, tally };
  }

  describe(`share port: ${name}`, () => {
    test('a larger share only adds clients, and each side counts what it got', LIMIT, async (t) => {
      const { send, share, tally, next } = await serving(t);
      let before: readonly number[] = [];
      for (const percent of [25, 75]) {
        await share({ percent, window: `at ${percent}` });
        const servers = await Promise.all(CLIENTS.map(send));
        const chosen = CLIENTS.filter((_, index) => servers[index] === next.activation);
        assert.ok(Math.abs(chosen.length / CLIENTS.length - percent / 100) < 0.2, `${chosen.length} at ${percent}`);
        assert.ok(before.every((client) => chosen.includes(client)));
        before = chosen;
        const counted = (count: number) => ({ begun: count, good: count, clients: count, open: 0 });
        const sides = { candidate: counted(chosen.length), incumbent: counted(CLIENTS.length - chosen.length) };
        assert.partialDeepStrictEqual(await tally(), { percent, voidBecause: null, ...sides });
      }
    });

    test('a renewal keeps the counts; another share under the same name is void', LIMIT, async (t) => {
      const { send, share, tally } = await serving(t);
      await share({});
      await send(1);
      const first = await tally();
      await share({});
      assert.deepEqual(await tally(), first);
      await share({ percent: 50 });
      assert.notEqual((await tally()).voidBecause, null);
      await share({ percent: 50, window: 'next' });
      assert.partialDeepStrictEqual(await tally(), { voidBecause: null, candidate: { begun: 0 } });
      assert.notEqual((await tally()).run, first.run);
    });

    test('I14: a window that drains counts nothing new, and what stays open as failed', LIMIT, async (t) => {
      const { send, sendEndless, until, share, tally, next } = await serving(t);
      await share({});
      await sendEndless(1);
      await share({ counting: false });
      assert.equal(await send(2), next.activation);
      assert.partialDeepStrictEqual(await tally(), { counting: false, candidate: { begun: 1, open: 1 } });
      await share({});
      await share({ counting: false, settleMs: 1 });
      await until(async () => (await tally()).candidate.open === 0);
      assert.partialDeepStrictEqual((await tally()).candidate, { begun: 1, failed: 1, good: 0 });
    });

    test('without a renewal all traffic goes back, and the window stays void', LIMIT, async (t) => {
      const { send, until, share, tally, old, next } = await serving(t);
      await share({ termMs: 1 });
      await until(async () => (await tally()).percent === 0);
      assert.equal(await send(1), old.activation);
      await share({});
      assert.equal(await send(1), next.activation);
      assert.notEqual((await tally()).voidBecause, null);
    });

    test('a share outlives another publication, and ends with that of its candidate', LIMIT, async (t) => {
      const { route, web, send, sendEndless, publish, share, read, tally, old, next } = await serving(t);
      await share({});
      await publish({ ...old, activation: 'restarted' });
      assert.equal(await send(1), next.activation);
      assert.notEqual((await tally()).voidBecause, null);
      await sendEndless(1);
      await publish(next);
      await share({});
      assert.deepEqual([await read(), await route.open(web, next.incarnation)], [absent, seen(1)]);
    });

    test('a share also ends when another launch of its candidate is published', LIMIT, async (t) => {
      const { publish, share, read, next } = await serving(t);
      await share({});
      await publish({ ...next, activation: 'relaunched' });
      assert.deepEqual(await read(), absent);
    });

    test('a candidate whose share has ended gets nothing more, and keeps what is open', LIMIT, async (t) => {
      const { route, web, send, sendEndless, share, read, old, next } = await serving(t);
      await share({});
      await sendEndless(1);
      await share(null);
      await share(null);
      assert.equal(await send(1), old.activation);
      assert.deepEqual([await read(), await route.open(web, next.incarnation)], [absent, seen(1)]);
    });
  });
}
