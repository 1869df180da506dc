import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { RouteContract } from '@idunn/config';
import { absent, seen } from '@idunn/kernel';
import { ROUTE_DEFAULTS, type RouteMember, type RoutePort } from '../ports/route-port.ts';
import { codeOf, LIMIT, must, mustSee } from './answers.ts';

/** A proxy without routes, two HTTP routes for it, and two programs that answer 200. */
export interface RouteHarness {
  readonly route: RoutePort;
  readonly contracts: readonly [RouteContract, RouteContract];
  readonly members: readonly [RouteMember, RouteMember];
  /** Sends a request to the first route and resolves once the proxy holds it. `answer` names who served it. */
  sendHeld(): Promise<{ readonly answer: Promise<string> }>;
  /** Sends a request to the first route and resolves once its member works on it. It is never answered. */
  sendEndless(): Promise<void>;
}

/** What the engine relies on of every route driver. `can` is what the driver declares. */
export function routePortContract(
  name: string,
  make: (t: TestContext) => Promise<RouteHarness>,
  can = ROUTE_DEFAULTS,
): void {
  async function serving(t: TestContext) {
    const harness = await make(t);
    const { route, contracts, members } = harness;
    assert.deepEqual(route.capabilities, can);
    const stage = async (member: RouteMember, to = contracts[0]) => must(await route.stage(to.name, to, [member]));
    const served = async (by = contracts[0]) => mustSee(await route.read(by.name)).members;
    assert.deepEqual(await route.read(contracts[0].name), absent);
    must(await route.publish(await stage(members[0])));
    return { harness, route, stage, served, web: contracts[0].name, old: members[0], next: members[1] };
  }

  describe(`route port: ${name}`, () => {
    test('I6: a stage is served only once it is published, and a repeat changes nothing', LIMIT, async (t) => {
      const { route, stage, served, web, old, next } = await serving(t);
      const staged = await stage(next);
      assert.deepEqual(await served(), [old]);
      must(await route.publish(staged));
      must(await route.publish(staged));
      assert.deepEqual(await served(), [next]);
      assert.equal(mustSee(await route.read(web)).generation, staged.generation);
      const { status, incarnation } = mustSee(await route.observe(web, '/'));
      assert.equal(status, 200);
      if (can.identifiesMember) assert.equal(incarnation, next.incarnation);
    });

    test('a stage that a newer one replaced is refused', LIMIT, async (t) => {
      const { route, stage, served, old, next } = await serving(t);
      const replaced = await stage(next);
      await stage(old);
      assert.equal(codeOf(await route.publish(replaced)), 'route-stage-unknown');
      assert.deepEqual(await served(), [old]);
    });

    test('removing a route is safe to repeat, and leaves the others', LIMIT, async (t) => {
      const { harness, route, stage, served, web, next } = await serving(t);
      must(await route.publish(await stage(next, harness.contracts[1])));
      must(await route.remove(web));
      must(await route.remove(web));
      assert.deepEqual(await route.read(web), absent);
      assert.deepEqual(await served(harness.contracts[1]), [next]);
    });

    if (can.holdsRequests) {
      test('holdsRequests: release lets a request go to the old member, publish to the new one', LIMIT, async (t) => {
        const { harness, route, stage, web, old, next } = await serving(t);
        for (const member of [old, next]) {
          const staged = await stage(next);
          must(await route.hold(web, harness.contracts[0].holdMs));
          const { answer } = await harness.sendHeld();
          must<string>(await (member === old ? route.release(web) : route.publish(staged)));
          assert.equal(await answer, member.activation);
        }
        assert.partialDeepStrictEqual(mustSee(await route.switchReport(web)), { held: 1, failed: 0 });
      });
    }

    if (can.countsOpenRequests) {
      test('countsOpenRequests: a request still counts for a member that has left', LIMIT, async (t) => {
        const { harness, route, stage, web, old, next } = await serving(t);
        await harness.sendEndless();
        must(await route.publish(await stage(next)));
        assert.deepEqual(await route.open(web, old.incarnation), seen(1));
        assert.deepEqual(await route.open(web, next.incarnation), seen(0));
      });
    }
  });
}
