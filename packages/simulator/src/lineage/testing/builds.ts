import type { Plan, PlannedMigration } from '@idunn/config';
import { planFor, type TargetShape } from '../../world/sources.ts';

/** One commit of a service whose state goes through three schemas. */
export interface SchemaBuild {
  readonly level: number;
  readonly accepts: 'own' | 'newer' | 'older';
  /** `backup`: its binding has `backup_on_deploy`. */
  readonly everyRelease: 'none' | 'command' | 'backup';
  readonly fails: 'never' | 'last-step' | 'command' | 'exits-at-start' | 'exits-after-grant';
  readonly irreversible: boolean;
  /** The service takes the last step between schemas by itself. */
  readonly atStart: boolean;
  /** It has a step for the states that failed programs have left. */
  readonly mends: boolean;
}

export const LAST_LEVEL = 3;
export const NUMBERED = ['events-v1', 'events-v2', 'events-v3'] as const;
/** Only Idunn's records say which of these builds is the earlier one. */
export const WORDS = ['plain', 'indexed', 'sharded'] as const;

export const refOf = (build: SchemaBuild): string =>
  `${build.fails.startsWith('exits') ? build.fails : 'good'}/${Object.values(build).join('-')}`;

export function planOf(build: SchemaBuild, shape: TargetShape, schemas: readonly string[]): Plan {
  const { level, everyRelease } = build;
  const schema = schemas[level - 1] ?? '';
  const plan = planFor('app', refOf(build), shape, schema);
  const program = { program: plan.launch.program, args: [] };
  const step = (from: readonly string[], to: string, run: PlannedMigration['run']): PlannedMigration => ({
    from,
    to,
    run,
    reversible: !build.irreversible || (run === null && from.includes(to)),
    timeoutMs: 500,
  });
  const earlier = schemas.slice(0, level - 1);
  const last = build.atStart && everyRelease !== 'command' ? null : program;
  const migrations = earlier.map((from, index) => {
    const to = schemas[index + 1] ?? '';
    return step([from], to, to === schema ? last : program);
  });
  const marks = earlier.map((one) => `${one}-half-migrated`);
  if (build.mends && level === LAST_LEVEL) migrations.push(step(marks, schema, last));
  const standing = everyRelease === 'none' ? {} : { everyRelease: migrations.length };
  if (everyRelease !== 'none') migrations.push(step([schema], schema, everyRelease === 'command' ? program : null));
  const accepts = [schema, ...{ own: [], newer: schemas.slice(level), older: earlier }[build.accepts]];
  return {
    ...plan,
    state: plan.state && { ...plan.state, accepts },
    transition: { kind: 'migrate', migrations, ...standing, permitsIrreversible: true },
  };
}
