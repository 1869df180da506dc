import { entries, userFinal } from './entry.ts';

export const clusterErrors = entries({
  'postgres-local-only': userFinal({
    reason: 'The URL of the PostgreSQL server names loopback or a Unix socket, which a pod cannot reach.',
    remedy:
      'Add an address that the nodes reach to listen_addresses, and their network to pg_hba.conf. Then store the ' +
      'URL with that address: idunn secret set SERVICE postgres. The data stays. In psql, \\password ROLE sets a ' +
      'new password.',
  }),
  'not-in-cluster': userFinal({
    reason: 'The service is in a Kubernetes cluster, and asks for something that works only on a machine.',
    remedy: 'See the way out under "cluster" in docs/reference/combinations.md.',
  }),
});
