import { containerSteps } from '../tests/e2e/lib/container-steps.ts';
import { NO_HAPROXY } from '../tests/e2e/lib/haproxy.ts';
import { NO_NGINX } from '../tests/e2e/lib/nginx.ts';
import { NO_PODMAN, startPodman } from '../tests/e2e/lib/podman.ts';
import { NO_SERVER } from '../tests/e2e/lib/server.ts';
import { judgeCases } from './lib/hostile/case.ts';
import { setDecoys } from './lib/hostile/decoys.ts';
import { driverCases } from './lib/hostile/driver-cases.ts';
import { limitCases } from './lib/hostile/limit-cases.ts';
import { claim, type Proof, round } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

/** Fewer cases than this show too little. */
const LEAST_CASES = 30;

export const proof: Proof = {
  name: 'hostile',
  promise: 'A step or service in a container or a unit gets only what was admitted; each attempt works outside.',
  skip: NO_SERVER || NO_PODMAN || NO_NGINX || NO_HAPROXY,
  run: ({ quick, note }) =>
    withScope(async (scope) => {
      const begun = performance.now();
      const { cases, missed } = await driverCases(await setDecoys(scope));
      for (const one of missed) note(`DID NOT WORK ${one}`);
      const limits = quick ? [] : limitCases(await containerSteps(scope, await startPodman(scope)));
      const { figures, claims } = await judgeCases([...cases, ...limits], LEAST_CASES, note);
      return {
        figures: { ...figures, spentMs: round(performance.now() - begun) },
        claims: [...claims, claim('what is admitted works', missed.length === 0)],
      };
    }),
};
