import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { seen } from '@idunn/kernel';
import { codeOf, eventsOf, LIMIT, must, mustSee } from './answers.ts';
import { fence, type JoinHarness, type JoinPorts } from './join-harness.ts';

/** What the engine relies on of every driver that runs companions (I1, I6). */
export function companionPortContract(name: string, make: (t: TestContext) => Promise<JoinHarness>): void {
  async function serving(t: TestContext) {
    const harness = await make(t);
    const { request } = harness;
    const { target, activation } = harness.handle;
    const read = ({ workload }: JoinPorts) => workload.companions(target, activation, [request.name]);
    return { harness, ports: harness.daemon(), request, target, activation, read };
  }

  describe(`companion port: ${name}`, () => {
    test('I6: no start doubles a running companion, and the next daemon sees the same one', LIMIT, async (t) => {
      const { harness, ports, request, target, activation, read } = await serving(t);
      assert.deepEqual(await read(ports), seen([]));
      const first = must(await ports.workload.startCompanion(request));
      assert.ok(first.state === 'running');
      const same = { name: request.name, run: 1, state: 'running', pid: first.pid };
      const next = harness.daemon();
      assert.partialDeepStrictEqual(mustSee(await read(next)), [same]);
      for (const run of [1, 2]) {
        assert.partialDeepStrictEqual(must(await next.workload.startCompanion({ ...request, run })), same);
      }
      assert.deepEqual(await next.workload.companions(target, activation, ['another']), seen([]));
    });

    test('I6: an end is reported, and only a later run starts after it', LIMIT, async (t) => {
      const { harness, ports, request, target, activation, read } = await serving(t);
      const events = eventsOf(ports.workload);
      must(await ports.workload.startCompanion(request));
      await harness.kill(request.name);
      await events.until(() => true);
      assert.deepEqual(events.all, [{ kind: 'companion-ended', target, activation }]);
      const ended = must(await ports.workload.startCompanion(request));
      assert.ok(ended.state === 'ended' && ended.run === 1 && ended.asked === undefined);
      assert.deepEqual(await read(ports), seen([ended]));
      const second = must(await ports.workload.startCompanion({ ...request, run: 2 }));
      assert.deepEqual([second.state, second.run], ['running', 2]);
    });

    test('a stop ends only those named, and the next daemon sees that it was asked for', LIMIT, async (t) => {
      const { harness, ports, request, activation, read } = await serving(t);
      must(await ports.workload.startCompanion(request));
      must(await ports.workload.stopCompanions(activation, ['another'], 0));
      assert.partialDeepStrictEqual(mustSee(await read(ports)), [{ state: 'running' }]);
      must(await ports.workload.stopCompanions(activation, [request.name], 20_000));
      const next = harness.daemon();
      must(await next.workload.stopCompanions(activation, [request.name], 0));
      assert.partialDeepStrictEqual(mustSee(await read(next)), [{ run: 1, state: 'ended', asked: true }]);
    });

    test('I1: nothing starts without the lease', LIMIT, async (t) => {
      const { harness, ports, request, read } = await serving(t);
      await fence(harness, ports.lease);
      assert.equal(codeOf(await ports.workload.startCompanion(request)), 'join-closed');
      assert.deepEqual(await read(ports), seen([]));
    });

    test('I1: nothing starts after the main process was stopped', LIMIT, async (t) => {
      const { harness, ports, request } = await serving(t);
      await ports.workload.stop(harness.handle, 0);
      assert.equal(codeOf(await ports.workload.startCompanion(request)), 'join-closed');
    });
  });
}
