import { type Facts, firstTracked, isTracked } from '../facts.ts';
import type { Guess, Proposal, ProposedLaunch } from '../model.ts';
import { findDependency } from './dependencies.ts';
import { manifestOf } from './manifest.ts';

const FILES = ['manage.py', 'alembic.ini', 'db/schema.rb', 'prisma/schema.prisma'];
const PACKAGES = ['knex', 'prisma', '@prisma/client', 'drizzle-orm', 'sequelize', 'typeorm', 'umzug'];

/**
 * Detects a framework that migrates its database along with the code. Its users are unlikely to update the state's
 * schema name.
 */
export function guessMigrations(
  facts: Facts,
  { service, artifacts }: Pick<ProposedLaunch, 'service' | 'artifacts'>,
): (Guess & Required<Pick<Proposal, 'migrations'>>) | null {
  const { dependencies = {}, devDependencies = {} } = manifestOf(facts) ?? {};
  const used = PACKAGES.find((name) => name in dependencies || name in devDependencies);
  const file = firstTracked(facts, FILES);
  const tool =
    used === undefined ? findDependency(facts, /flyway|liquibase|-data-jpa$/) : { name: used, where: 'package.json' };
  const because = tool === null ? file && `${file} is there` : `${tool.where} needs ${tool.name}`;
  if (because === null) return null;
  // Django never migrates at startup, unless a start script does it.
  const isWhole = artifacts.some(({ id, path }) => id === service.artifact && path === '.');
  const canRun = service.interpreter === 'python3' && isWhole && facts.controlGroups && facts.runsAsRoot !== true;
  return isTracked(facts, 'manage.py') && canRun
    ? {
        kind: 'declared',
        migrations: 'django',
        what: 'manage.py migrate runs for each new release, after a backup',
        because,
      }
    : {
        kind: 'declared',
        migrations: 'own',
        what: 'it has migrations, so each new release gets a backup first',
        because,
      };
}
