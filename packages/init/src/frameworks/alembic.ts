import { type Facts, isTracked } from '../facts.ts';
import { readVariables } from '../guess/environment.ts';
import { defaultsToSqlite } from '../guess/state.ts';
import { serverSigns, sqliteSign } from '../guess/state-signs.ts';
import type { Wishes } from '../model.ts';
import { findDatabase } from '../postgres/database.ts';
import type { Framework } from './framework.ts';

/** Whether Idunn keeps the app's database. Only then may a release command migrate it. */
export const keepsDatabase = (facts: Facts, wishes: Wishes): boolean =>
  wishes.hasServer === true || usesSqlite(facts) || findDatabase(facts, wishes) !== null;

const usesSqlite = (facts: Facts): boolean =>
  sqliteSign(facts) !== null &&
  (serverSigns(facts).every(({ name }) => name === 'Redis') || readVariables(facts).some(defaultsToSqlite));

export const alembic: Framework = {
  name: 'Alembic',
  language: 'python',
  detect: (facts) => (isTracked(facts, 'alembic.ini') ? 'alembic.ini is there' : null),
  // The command is only suspected, because the app may migrate by itself, with settings that alembic.ini lacks.
  settings: (facts, wishes) =>
    keepsDatabase(facts, wishes)
      ? {
          releaseCommand: {
            argv: ['alembic', 'upgrade', 'head'],
            because: 'Alembic has its migrations',
            isSuspected: true,
          },
        }
      : {},
};
