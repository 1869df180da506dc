import { startPostgres, type TestPostgres } from '@idunn/stores/testing';
import type { Scope } from '../../e2e/lib/fleet.ts';
import { HOST } from './layout.ts';

/** A server outside the cluster, whose `url` both the daemon and the pods reach. */
export async function clusterPostgres(
  scope: Pick<Scope, 'after'>,
  more: Parameters<typeof startPostgres>[0] = {},
): Promise<TestPostgres> {
  const server = await startPostgres({
    settings: { listen_addresses: `127.0.0.1,${HOST}`, ...more.settings },
    files: { 'pg_hba.conf': 'local all all scram-sha-256\nhost all all all scram-sha-256\n', ...more.files },
  });
  scope.after(() => server.stop());
  return { ...server, url: server.url.replace('127.0.0.1', HOST) };
}
