import type { Scenario } from './scenario.ts';
import { dice } from './seed.ts';
import type { SimulatedMigration } from './world/migrations.ts';
import type { SimulatedPostgres } from './world/postgres-plan.ts';

/** PostgreSQL uses a separate random stream, so that most seeds keep their scenario. */
const STREAM_SALT = 0x5432;

const MIGRATIONS: readonly SimulatedMigration[] = [
  {},
  { fails: 'run' },
  { fails: 'hanging' },
  { fails: 'backup' },
  { fails: 'run', irreversible: true },
];

/** With probability `chance`, moves the state of `app` into PostgreSQL and adds a good first deployment. */
export function inPostgres(scenario: Scenario, chance = 0.12): Scenario {
  const roll = dice(scenario.seed ^ STREAM_SALT);
  const { app } = scenario.shapes;
  if (!roll.hits(chance) || app === undefined || app.rollout !== undefined) return scenario;
  const postgres: SimulatedPostgres = {
    ...(roll.hits(0.65) && app.alone !== true && { overlap: true }),
    ...(roll.hits(0.6) && { releaseCommand: true }),
    ...(roll.hits(0.2) && { backupOnDeploy: true }),
    ...(roll.hits(0.7) && { changes: roll.pick(['compatible', 'breaking'] as const) }),
  };
  const shapeChanges = {
    stores: roll.hits(0.15) ? 2 : 1,
    ...(roll.hits(0.35) && { migration: roll.pick(MIGRATIONS) }),
    ...(roll.hits(0.3) && ({ worker: 'restart-process' } as const)),
  };
  return {
    ...scenario,
    shapes: { ...scenario.shapes, app: { ...app, ...shapeChanges, attended: true, postgres } },
    deploys: [{ target: 'app', atMs: 5, behaviour: 'good', revision: 1 }, ...scenario.deploys],
    ...(scenario.rival && { rival: { ...scenario.rival, attended: true } }),
  };
}
