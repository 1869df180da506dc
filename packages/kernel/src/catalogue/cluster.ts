import { entries, userFinal } from './entry.ts';

export const clusterErrors = entries({
  'not-in-cluster': userFinal({
    reason: 'The target is in a Kubernetes cluster, and asks for something that works only on a machine.',
    remedy: 'See the way out under "cluster" in docs/reference/combinations.md.',
  }),
});
