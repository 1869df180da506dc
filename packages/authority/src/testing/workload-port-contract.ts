import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { absent, seen } from '@idunn/kernel';
import type { DriverHandle } from '../ports/handle.ts';
import type { LaunchRequest, MintRequest, WorkloadPort } from '../ports/workload-port.ts';
import { codeOf, eventsOf, LIMIT, must, mustSee } from './answers.ts';

/** A machine on which nothing runs yet. */
export interface WorkloadHarness<Handle extends DriverHandle> {
  /** The port of a new daemon; the one before it is dead. */
  daemon(): WorkloadPort<Handle>;
  /** Asks for a new activation of a single process that runs until it is ended. */
  request(): MintRequest;
  /** Resolves once the program has begun its work. */
  begun(handle: Handle): Promise<void>;
  /** Whether the program runs, found out without the port. */
  lives(handle: Handle): boolean;
  /** Makes the program end by itself. */
  crash(handle: Handle): void;
}

/** Mints an activation, and answers the request that starts it. */
export async function minted(workload: Pick<WorkloadPort, 'mint'>, request: MintRequest): Promise<LaunchRequest> {
  const { requestId, expected, launch, state, start } = request;
  const activation = must(await workload.mint(request));
  return { requestId, target: expected.target, activation, release: expected.release, launch, state, start };
}

/** What the engine relies on of every workload driver (I1, I2, I6, I9). */
export function workloadPortContract<Handle extends DriverHandle>(
  name: string,
  make: (t: TestContext) => WorkloadHarness<Handle> | Promise<WorkloadHarness<Handle>>,
): void {
  async function started(t: TestContext) {
    const harness = await make(t);
    const workload = harness.daemon();
    const request = harness.request();
    const launch = await minted(workload, request);
    const handle = must(await workload.start(launch));
    await harness.begun(handle);
    return { harness, workload, request, launch, handle, target: launch.target, activation: request.activation };
  }

  describe(`workload port: ${name}`, () => {
    test('creating an activation twice answers the same one, and starts nothing', LIMIT, async (t) => {
      const harness = await make(t);
      const [workload, request] = [harness.daemon(), harness.request()];
      const first = must(await workload.mint(request));
      assert.deepEqual(must(await workload.mint(request)), first);
      assert.deepEqual(await workload.find(first.target, first.activation), absent);
      assert.deepEqual(await workload.running(first.target), seen([]));
    });

    test('a repeated start answers the same handle, also to the next daemon', LIMIT, async (t) => {
      const { harness, workload, launch, handle, target, activation } = await started(t);
      assert.deepEqual([handle.target, handle.activation], [target, activation]);
      assert.deepEqual(JSON.parse(JSON.stringify(handle)), handle);
      assert.deepEqual(must(await workload.start(launch)), handle);
      assert.deepEqual(must(await harness.daemon().start(launch)), handle);
    });

    test('the next daemon finds and lists a program, for its own target only', LIMIT, async (t) => {
      const { harness, handle, target, activation } = await started(t);
      const next = harness.daemon();
      assert.deepEqual(await next.find(target, activation), seen(handle));
      const listed = mustSee(await next.running(target)).map((one) => one.activation);
      assert.deepEqual(listed, [activation]);
      assert.equal((await next.find('another', activation)).kind, 'unknown');
      assert.deepEqual(await next.running('another'), seen([]));
      assert.equal(await next.lastExit(activation), null);
    });

    test('observe answers the identity and the digests of what runs', LIMIT, async (t) => {
      const { harness, request, launch, handle } = await started(t);
      const observed = mustSee(await harness.daemon().observe(handle, launch.release));
      assert.deepEqual(observed.identity, handle.identity);
      assert.equal(observed.executable, request.expected.runtime.executable);
      assert.equal(observed.entry?.digest ?? null, request.expected.runtime.entry);
      if (handle.argv !== undefined) assert.equal(observed.argv, handle.argv);
    });

    test('stop ends this program and no other, and its activation never starts again', LIMIT, async (t) => {
      const { harness, launch, handle, target, activation } = await started(t);
      const workload = harness.daemon();
      const other = must(await workload.start(await minted(workload, harness.request())));
      await harness.begun(other);
      assert.notDeepEqual(other.identity, handle.identity);
      assert.partialDeepStrictEqual(await workload.stop(handle, 20_000), { kind: 'gone', forced: false });
      assert.deepEqual([harness.lives(handle), harness.lives(other)], [false, true]);
      assert.equal((await workload.stop(handle, 0)).kind, 'gone');
      assert.deepEqual(await workload.observe(handle, launch.release), absent);
      assert.deepEqual(await workload.find(target, activation), absent);
      assert.equal(mustSee(await workload.running(target)).length, 1);
      assert.equal(codeOf(await workload.start(launch)), 'activation-spent');
    });

    test('a death is reported once, and to a daemon that begins to watch after it', LIMIT, async (t) => {
      const { harness, handle, target, activation } = await started(t);
      for (const crashes of [true, false]) {
        const workload = harness.daemon();
        const events = eventsOf(workload);
        workload.watch(handle);
        if (crashes) {
          workload.watch(handle);
          harness.crash(handle);
        }
        await events.until(({ kind }) => kind === 'died');
        assert.deepEqual(await workload.find(target, activation), absent);
        assert.deepEqual(
          events.all.filter(({ kind }) => kind !== 'pods-changed'),
          [{ kind: 'died', target, activation }],
        );
      }
    });

    test('only an ended program is forgotten; it stays absent and cannot start again', LIMIT, async (t) => {
      const { harness, workload, launch, handle, target, activation } = await started(t);
      await assert.rejects(workload.retire(target, activation));
      await workload.stop(handle, 0);
      await workload.retire(target, activation);
      const next = harness.daemon();
      await next.retire(target, activation);
      assert.deepEqual(await next.find(target, activation), absent);
      assert.equal((await next.start(launch)).ok, false);
    });
  });
}
