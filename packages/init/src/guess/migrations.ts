import { type Facts, firstTracked, isTracked } from '../facts.ts';
import { declaredFact, type Guess, type ProposedLaunch } from '../model.ts';
import { dependencySign } from './dependencies.ts';
import { dependsOn } from './manifest.ts';

const FILES = ['manage.py', 'alembic.ini', 'db/schema.rb', 'prisma/schema.prisma'];
const PACKAGES = ['knex', 'prisma', '@prisma/client', 'drizzle-orm', 'sequelize', 'typeorm', 'umzug'];
const WHAT = {
  django: 'manage.py migrate runs for each new release, after a backup',
  own: 'it has migrations, so each new release gets a backup first',
};

/**
 * Detects a framework that migrates its database along with the code. Its users are unlikely to update the state's
 * schema name.
 */
export function guessMigrations(
  facts: Facts,
  { service, artifacts }: Pick<ProposedLaunch, 'service' | 'artifacts'>,
): { readonly migrations: keyof typeof WHAT; readonly guess: Guess } | null {
  const used = PACKAGES.find((name) => dependsOn(facts, name));
  const file = firstTracked(facts, FILES);
  const tool = used ? `package.json needs ${used}` : dependencySign(facts, /flyway|liquibase|-data-jpa$/);
  const because = tool ?? (file && `${file} is there`);
  if (because === null) return null;
  // Django never migrates at startup, unless a start script does it.
  const isWhole = artifacts.some(({ id, path }) => id === service.artifact && path === '.');
  const canRun = service.interpreter === 'python3' && isWhole && facts.controlGroups && facts.runsAsRoot !== true;
  const migrations = isTracked(facts, 'manage.py') && canRun ? 'django' : 'own';
  return { migrations, guess: declaredFact(WHAT[migrations], because) };
}
