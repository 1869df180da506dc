import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { planDigest } from '@idunn/config';
import { digestJson } from '@idunn/kernel';
import type { ReleasePort } from '@idunn/release';
import { codeOf, LIMIT, must } from './answers.ts';

/** A bound target of which nothing is built yet. */
export interface ReleaseHarness {
  readonly release: ReleasePort;
  readonly target: string;
  /** Adds a commit whose build succeeds or fails, and answers a ref that names it. */
  readonly commit: (build: 'succeeds' | 'fails') => Promise<string>;
}

const silent = (): void => undefined;

/** What the engine relies on of everything that turns a ref into a sealed release. */
export function releasePortContract(name: string, make: (t: TestContext) => Promise<ReleaseHarness>): void {
  async function prepared(t: TestContext) {
    const harness = await make(t);
    const { release, target } = harness;
    const planOf = async (ref: string) => must(await release.plan({ target, ref }, t.signal)).plan;
    async function build(ref: string) {
      const plan = await planOf(ref);
      must(await release.materialize(plan, t.signal, silent));
      return release.seal(plan, t.signal, silent);
    }
    return { ...harness, planOf, build };
  }

  describe(`release port: ${name}`, () => {
    test('I2, I6: a ref becomes one plan, stage and release, however often each is asked for', LIMIT, async (t) => {
      const { release, target, commit, planOf } = await prepared(t);
      const ref = await commit('succeeds');
      const plan = await planOf(ref);
      assert.deepEqual(await planOf(ref), plan);
      const stage = async () => must(await release.materialize(plan, t.signal, silent)).stage;
      assert.equal(await stage(), await stage());
      const seal = async () => ({ ...must(await release.seal(plan, t.signal, silent)), stepsMs: 0 });
      const sealed = await seal();
      assert.partialDeepStrictEqual(sealed, { target, plan: planDigest(plan), revision: plan.source.commit });
      assert.deepEqual(await seal(), sealed);
      assert.deepEqual({ ...must(await release.installed(sealed.release)), stepsMs: 0 }, sealed);
      assert.equal((await release.installed(digestJson('never sealed'))).ok, false);
    });

    test('I7: a failed build and a collection leave the kept releases installed', LIMIT, async (t) => {
      const { release, commit, build } = await prepared(t);
      const first = must(await build(await commit('succeeds'))).release;
      assert.equal(codeOf(await build(await commit('fails'))), 'step-failed');
      const second = must(await build(await commit('succeeds'))).release;
      assert.notEqual(second, first);
      await release.collect([first, second]);
      for (const kept of [first, second]) assert.equal(must(await release.installed(kept)).release, kept);
    });
  });
}
