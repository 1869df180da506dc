import { type Facts, isTracked } from '../facts.ts';
import { readVariables } from '../guess/environment.ts';
import { defaultsToSqlite } from '../guess/state.ts';
import { serverSigns, sqliteSign } from '../guess/state-signs.ts';
import type { Framework } from './framework.ts';

/** A release command has no network, so it cannot migrate a database server. */
export const migratesSqlite = (facts: Facts): boolean =>
  sqliteSign(facts) !== null &&
  (serverSigns(facts).every(({ name }) => name === 'Redis') || readVariables(facts).some(defaultsToSqlite));

export const alembic: Framework = {
  name: 'Alembic',
  language: 'python',
  detect: (facts) => (isTracked(facts, 'alembic.ini') ? 'alembic.ini is there' : null),
  settings: (facts) =>
    migratesSqlite(facts)
      ? { releaseCommand: { argv: ['alembic', 'upgrade', 'head'], because: 'Alembic has its migrations' } }
      : {},
};
