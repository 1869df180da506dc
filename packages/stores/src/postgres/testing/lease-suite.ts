import { after, describe } from 'node:test';
import { leasePortContract } from '@idunn/authority/testing';
import { fleetTests, roleTests, swapTests } from './fence-suite.ts';
import { noPostgres, startPostgres } from './server.ts';
import { lossTests, refusalTests, restartTests } from './server-suite.ts';
import { postgresSite } from './site.ts';

/** Tests the lease on a server of one major version. `quick` omits the tests that restart it or wait for it. */
export function postgresLeaseSuite(extent: 'quick' | 'whole', version?: number): void {
  const name = `PostgreSQL ${version ?? 'from Debian'}`;
  describe(name, { skip: noPostgres(version) }, async () => {
    const server = await startPostgres({ version, settings: { max_prepared_transactions: '2' } });
    after(() => server.stop());
    leasePortContract(name, (t) => postgresSite(t, server));
    const slow = extent === 'whole' ? [roleTests, fleetTests, restartTests] : [];
    for (const tests of [swapTests, refusalTests, lossTests, ...slow]) tests(server);
  });
}
