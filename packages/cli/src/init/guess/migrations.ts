import { type Facts, firstTracked } from '../facts.ts';
import type { Guess } from '../model.ts';
import { manifestOf } from './manifest.ts';

const FILES = ['manage.py', 'alembic.ini', 'db/schema.rb', 'prisma/schema.prisma'];
const PACKAGES = ['knex', 'prisma', '@prisma/client', 'drizzle-orm', 'sequelize', 'typeorm', 'umzug'];

/** A framework that changes its database with the code, where nobody will think of the state's schema name. */
export function guessMigrations(facts: Facts): Guess | null {
  const { dependencies = {}, devDependencies = {} } = manifestOf(facts) ?? {};
  const used = PACKAGES.find((name) => name in { ...dependencies, ...devDependencies });
  const file = firstTracked(facts, FILES);
  const because = used === undefined ? file && `${file} is there` : `package.json needs ${used}`;
  return because === null ? null : { what: 'it has migrations, so each new release gets a backup first', because };
}
