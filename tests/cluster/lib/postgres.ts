import { startPostgres, type TestPostgres } from '@idunn/drivers/testing';
import type { Scope } from '../../e2e/lib/fleet.ts';
import { HOST } from './layout.ts';

/** A server outside the cluster, whose `url` both the daemon and the pods reach. */
export async function clusterPostgres(scope: Pick<Scope, 'after'>): Promise<TestPostgres> {
  const server = await startPostgres({
    settings: { listen_addresses: `127.0.0.1,${HOST}` },
    files: { 'pg_hba.conf': 'local all all scram-sha-256\nhost all all all scram-sha-256\n' },
  });
  scope.after(() => server.stop());
  return { ...server, url: server.url.replace('127.0.0.1', HOST) };
}
