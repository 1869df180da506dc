import { contractOf, startBackend } from '@idunn/router/testing';
import { startLoad } from '../tests/router/lib/load.ts';
import { rig } from '../tests/router/lib/rig.ts';
import { generated } from '../tests/router/lib/wire/generated.ts';
import { REFUSED } from '../tests/router/lib/wire/refused.ts';
import { compareThrough, recorded } from '../tests/router/lib/wire/through-router.ts';
import { claim, type Proof } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

/** Routes of others, each with a client that never rests. */
const OTHERS = 3;
const CLIENTS = 1;
/** Fewer requests of others would not show that none of them noticed. */
const ENOUGH = 500;
const RECORDED = 60;

export const proof: Proof = {
  name: 'wire',
  promise:
    'What clients and services say reaches the other as it would without the router, and no other route notices.',
  run: ({ quick, note }) =>
    withScope(async (stage) => {
      const scope = { after: (clean: () => unknown) => stage.after(async () => void (await clean())) };
      const router = await rig(scope);
      const pid = await router.pid();
      const loads = await Promise.all(
        Array.from({ length: OTHERS }, async (_, at) => {
          const backend = await startBackend(`other-${at}`);
          scope.after(() => backend.close());
          const contract = await contractOf({ name: `other-${at}` });
          await router.serve(contract, [backend.member], `other-${at}`);
          return startLoad(contract.listen.port, CLIENTS);
        }),
      );
      const seeds = quick ? 100 : 2_000;
      const made = Array.from({ length: seeds }, (_, seed) => generated(seed));
      note(`${recorded.length} recorded conversations, ${seeds} generated ones`);
      const { differences, explained, unexplained } = await compareThrough(router, scope, [
        ...recorded,
        ...REFUSED,
        ...made,
      ]);
      for (const difference of unexplained.slice(0, 5)) note(`unexplained: ${JSON.stringify(difference)}`);
      const others = await Promise.all(loads.map((load) => load.stop()));
      const requests = others.reduce((sum, load) => sum + load.requests, 0);
      const failures = others.flatMap((load) => load.failures);
      for (const failure of failures.slice(0, 5)) note(`failed: ${failure}`);
      const metrics = await router.driver.metrics();
      const counted = metrics.kind === 'seen' ? metrics.value.routes.map(({ faulted = 0 }) => faulted) : [];
      const faults = counted.reduce((sum, count) => sum + count, 0);
      return {
        figures: {
          recorded: recorded.length,
          generated: seeds,
          differences,
          explained: Object.fromEntries(explained),
          unexplained: unexplained.length,
          otherRequests: requests,
          failed: failures.length,
          faults,
        },
        claims: [
          claim(`at least ${RECORDED} recorded conversations were compared`, recorded.length >= RECORDED),
          claim('every difference is explained, and there are some', unexplained.length === 0 && differences > 0),
          claim('no request of another route failed', failures.length === 0),
          claim(`others asked enough to notice: ${requests} requests`, requests >= ENOUGH),
          claim('the router met no fault of its own', counted.length === OTHERS + 1 && faults === 0),
          claim('one process carried it all', (await router.pid()) === pid),
        ],
      };
    }),
};
