import { NO_CLUSTER } from '../tests/cluster/lib/enter.ts';
import { loseApiServer } from './lib/cluster/api-outage.ts';
import { deployBadBuilds } from './lib/cluster/bad-builds.ts';
import { searchSecrets } from './lib/cluster/secrets.ts';
import { combined, inCluster, together } from './lib/cluster/stage.ts';
import type { Proof } from './lib/proof.ts';

export const proof: Proof = {
  name: 'cluster-faults',
  promise: 'In a cluster a bad build gets no request, no secret leaks, and the daemon outlasts the API server.',
  skip: NO_CLUSTER,
  run: inCluster(async (scope, run) => {
    const side = await together([deployBadBuilds(scope, run), searchSecrets(scope, run)]);
    return combined([...side, await loseApiServer(scope, run)]);
  }),
};
