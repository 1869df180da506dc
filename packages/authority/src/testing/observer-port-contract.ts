import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { absent } from '@idunn/kernel';
import { type Activation, type Expected, incarnationKey, type ObservedRuntime } from '@idunn/readiness';
import type { Correlation, ObserverPort } from '../ports/observer-port.ts';
import { codeOf, eventsOf, LIMIT, must, mustSee } from './answers.ts';

/** A linked observer that knows nothing yet, and one program without state. */
export interface ObserverHarness {
  readonly observer: ObserverPort;
  readonly expected: Expected;
  readonly activation: Activation;
  readonly observed: ObservedRuntime;
  /** Makes the program say that it is active. */
  speak(): Promise<void>;
  /** Ends the observer. Left out where it runs inside the daemon. */
  readonly cut?: () => Promise<void>;
}

/** What the engine relies on of everything that correlates Expected and Present. */
export function observerPortContract(name: string, make: (t: TestContext) => Promise<ObserverHarness>): void {
  async function prepared(t: TestContext) {
    const harness = await make(t);
    const { observer, expected, activation } = harness;
    const key = incarnationKey(expected);
    const events = eventsOf(observer);
    async function publishAndHear(observed: ObservedRuntime, fits: (correlation: Correlation) => boolean) {
      must(await observer.publishExpected(key, expected));
      must(await observer.publishActivation(activation, observed));
      await harness.speak();
      await events.until((event) => event.kind === 'correlation' && fits(event.correlation));
      // The local copy holds what an event has told.
      return mustSee(observer.read(key));
    }
    return { ...harness, key, events, publishAndHear };
  }

  describe(`observer port: ${name}`, () => {
    test('I4, I5, I6: Ready needs all three sources, and ends for good with a demotion', LIMIT, async (t) => {
      const { observer, key, expected, activation, observed, publishAndHear } = await prepared(t);
      assert.deepEqual(observer.read(key), absent);
      assert.equal(codeOf(await observer.publishActivation(activation, observed)), 'expected-unknown');
      must(await observer.publishExpected(key, expected));
      const bare = { activation: null, present: null, ready: null };
      assert.partialDeepStrictEqual(mustSee(observer.read(key)), bare);

      const { ready, present } = await publishAndHear(observed, (correlation) => correlation.ready !== null);
      assert.equal(ready?.activation, activation.activation);
      assert.partialDeepStrictEqual(present, { state: 'active', fresh: true });
      must(await observer.publishExpected(key, expected));
      must(await observer.publishActivation(activation, observed));
      assert.equal(codeOf(await observer.demote(key, 'another-activation')), 'activation-not-current');
      assert.equal(mustSee(observer.read(key)).ready?.receipt, ready.receipt);

      must(await observer.demote(key, activation.activation));
      must(await observer.demote(key, activation.activation));
      assert.partialDeepStrictEqual(mustSee(observer.read(key)), bare);
      assert.equal(codeOf(await observer.publishActivation(activation, observed)), 'activation-past');
      must(await observer.withdraw(key));
      must(await observer.withdraw(key));
      assert.deepEqual(observer.read(key), absent);
    });

    test('I4, I10: a disagreement blocks Ready, and without the observer nothing is known', LIMIT, async (t) => {
      const { observer, key, expected, observed, events, publishAndHear, cut } = await prepared(t);
      const another = { ...observed, executable: expected.plan };
      const correlation = await publishAndHear(another, ({ disagreements }) => disagreements.length > 0);
      assert.deepEqual(
        [correlation.ready, correlation.disagreements.map(({ code }) => code)],
        [null, ['executable-mismatch']],
      );
      if (cut === undefined) return;
      await cut();
      await events.until((event) => event.kind === 'link' && event.state === 'down');
      assert.equal(observer.read(key).kind, 'unknown');
      assert.equal(codeOf(await observer.withdraw(key)), 'observer-unreachable');
    });
  });
}
