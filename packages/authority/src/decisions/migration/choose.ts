import {
  type Plan,
  type PlannedMigration,
  SNAPSHOT_WORDS,
  type StepKind,
  snapshotFindings,
  type TransitionContract,
  traitsOf,
  transitionSteps,
} from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { Migration } from '../../records/migration.ts';

const PARTIAL = '-half-migrated';
/**
 * The schema name that marks a half-migrated state in the lease row. A build accepts it only if its recipe names it.
 */
export const partial = (schema: string): string => (isPartial(schema) ? schema : `${schema}${PARTIAL}`);
export const isPartial = (schema: string): boolean => schema.endsWith(PARTIAL);
export const unmarked = (schema: string): string => (isPartial(schema) ? schema.slice(0, -PARTIAL.length) : schema);

/** A binding that only enables backups does not enable schema comparison. */
export const comparesSchemas = ({ transition }: Plan): boolean =>
  transition !== undefined &&
  (transition.kind !== 'none' || transition.migrations.some((step) => !step.from.includes(step.to)));

/**
 * True if migrations have moved past the build's `schema`, and `dataSchema` is not an even earlier schema.
 * `pastSchemas` lists the schemas that migrations have moved away from, oldest first.
 */
export const isOlderThan = (schema: string, dataSchema: string, pastSchemas: readonly string[] = []): boolean =>
  pastSchemas.includes(schema) && !pastSchemas.slice(0, pastSchemas.indexOf(schema)).includes(dataSchema);

/**
 * True if the state's schema is newer than the build's. `pastSchemas` may not give the order, because records can be
 * removed or restored. Schema names that differ only in their numbers are then ordered by those numbers.
 */
export function isBehind(
  { state, transition }: Plan,
  dataSchema: string,
  pastSchemas: readonly string[] = [],
): boolean {
  if (state === null) return false;
  if (isOlderThan(state.schema, dataSchema, pastSchemas)) return true;
  if (
    transition === undefined ||
    pastSchemas.includes(dataSchema) ||
    findChain(transition, dataSchema, state.schema).length > 0
  ) {
    return false;
  }
  const isAlike = state.schema.replaceAll(/\d+/g, '0') === dataSchema.replaceAll(/\d+/g, '0');
  return isAlike && state.schema.localeCompare(dataSchema, 'en', { numeric: true }) < 0;
}

/**
 * The migration that a build must run on a state with schema `from`, or `null` for none. A plan without `transition`
 * compares no schemas. `isNew` means that the build is not the current one. `pastSchemas` lists the schemas that
 * earlier migrations moved away from.
 */
export function chooseMigration(
  plan: Plan,
  from: string,
  isNew: boolean,
  pastSchemas?: readonly string[],
): Outcome<Migration | null> {
  const { state, transition } = plan;
  if (state === null || transition === undefined) return ok(null);
  const chosen = (kind: Migration['kind'], migrations: readonly number[], to = state.schema): Outcome<Migration> => {
    const reversible = stepsOf(plan, { migrations }).every((step) => step.reversible);
    const unmeasured = { expectedGapMs: null, tookMs: null, backup: null };
    const isCommand = transition.releaseCommand === true && from === to && migrations.length === 1;
    const command = isCommand ? ({ releaseCommand: true } as const) : {};
    return ok({ kind, from, to, migrations, reversible, ...command, step: 'planned', ...unmeasured });
  };

  const isAccepted = state.accepts.includes(from);
  if (transition.kind === 'fresh-root' && !isAccepted) return chosen('fresh-root', []);
  const chain = findChain(transition, from, state.schema);
  const why = chain.length > 0 ? whyNotRun(plan, transition, from, chain) : null;
  if (why !== null) return refused(why);

  const isOlder = chain.length === 0 && isBehind(plan, from, pastSchemas);
  const compares = comparesSchemas(plan) || isOlder || isPartial(from);
  if (chain.length === 0 && !isAccepted && compares) return refused(noPath(plan, from));
  const { everyRelease } = transition;
  const stepIndexes = everyRelease !== undefined && (isNew || chain.length > 0) ? [...chain, everyRelease] : chain;
  // An older build's every-release step does not undo a migration, so the state keeps the schema `from`.
  return stepIndexes.length === 0 ? ok(null) : chosen('migrate', stepIndexes, isOlder ? from : state.schema);
}

/** The schemas that the build's migrations start from, oldest first. */
export function earlierSchemas({ state, transition }: Plan): readonly string[] {
  if (state === null || transition === undefined) return [];
  const distance = (schema: string): number => findChain(transition, schema, state.schema).length;
  const schemas = transition.migrations
    .flatMap(({ from }) => from)
    .filter((schema) => !isPartial(schema) && distance(schema) > 0);
  return schemas.toSorted((one, other) => distance(other) - distance(one));
}

/** The indexes of the migrations that lead from one schema to the other, in order. Empty if there is no such chain. */
function findChain({ migrations }: TransitionContract, from: string, to: string): readonly number[] {
  const chain: number[] = [];
  let schema = from;
  while (schema !== to) {
    const here = schema;
    const index = migrations.findIndex((step) => step.from.includes(here));
    const next = migrations[index];
    if (next === undefined || chain.includes(index)) return [];
    chain.push(index);
    schema = next.to;
  }
  return chain;
}

function whyNotRun(plan: Plan, transition: TransitionContract, from: string, chain: readonly number[]): Refusal | null {
  const steps = stepsOf(plan, { migrations: chain });
  const needs = `The state of ${plan.target} has the schema ${from}, and its migration to ${plan.state?.schema}`;
  const notPermitted = (what: string, line: string): Refusal =>
    refusal('migration-not-permitted', `${needs} ${what}.`, { remedy: `Set ${line} in [state] of the binding.` });
  if (transition.kind !== 'migrate') return notPermitted('is not permitted', 'transition = "migrate"');
  if (!transition.permitsIrreversible && steps.some(({ reversible }) => !reversible)) {
    return notPermitted('is irreversible', 'irreversible_cut = "permit"');
  }
  // The service itself performs a step without `run`. It starts after the programs, so no program may follow that step.
  const serviceStep = steps.find(
    ({ run }, index) => run === null && steps.slice(index).some((step) => step.run !== null),
  );
  if (serviceStep === undefined) return null;
  const reason = `${needs} needs the service to reach ${serviceStep.to} by itself before a program runs.`;
  return refusal('migration-unsupported', reason, { remedy: `Deploy a build that writes ${serviceStep.to} first.` });
}

export function noPath({ target, state, transition }: Plan, from: string): Refusal {
  const reason = `The state of ${target} has the schema ${from}; the build opens ${state?.accepts.join(', ')}.`;
  const add = `[[migration]] with from = ["${from}"] and to = "${state?.schema}" to the recipe`;
  const remedy = isPartial(from)
    ? `Restore the backup from before the migration (idunn backup ${target} --list), or add a ${add}.`
    : `Deploy a build that opens it, add a ${add}, or add "${from}" to state.accepts. To begin with an empty ` +
      'state, set transition = "fresh-root" in the binding.';
  const isDue = transition !== undefined && findChain(transition, from, state?.schema ?? from).length > 0;
  return refusal('migration-missing', reason, {
    remedy: isDue ? `Run idunn up ${target}, which migrates it.` : remedy,
  });
}

type Step = PlannedMigration & { readonly kind: StepKind };

export function stepsOf(plan: Plan, { migrations }: Pick<Migration, 'migrations'>): readonly Step[] {
  const steps = transitionSteps(plan);
  return migrations.flatMap((index) => steps[index] ?? []);
}

/**
 * True for a program that migrates between two schemas, because it is written to run only once. Every-release steps and
 * migrations inside the service may run again.
 */
export const runsOnce = ({ run, from, to }: PlannedMigration): boolean => run !== null && !from.includes(to);

/** True if at most the every-release step runs, so the row keeps its previous schema. */
export const keepsSchema = (plan: Plan, { kind, from, to, migrations }: Migration): boolean =>
  kind === 'migrate' && unmarked(from) === to && migrations.every((index) => index === plan.transition?.everyRelease);

/** True if every release is compared, no step has a program, and no data is converted. No run then begins. */
export const runsNothing = (plan: Plan, migration: Migration): boolean =>
  traitsOf(plan.state).comparesEveryRelease &&
  migration.kind === 'migrate' &&
  snapshotFindings(migration)?.upgrades === undefined &&
  stepsOf(plan, migration).every(({ kind }) => kind !== 'program');

/** True if the service may change the data's schema itself, after its grant. After a snapshot, any release may. */
export const migratesAtStart = (plan: Plan, migration: Migration): boolean =>
  stepsOf(plan, migration).some(({ kind }) => kind !== 'program');

/** The schema of the state once the programs have run, and before the service starts. */
export function schemaAfterRun(plan: Plan, migration: Migration): string {
  const steps = stepsOf(plan, migration);
  const firstServiceStep = steps.findIndex(({ kind }) => kind !== 'program');
  return firstServiceStep === -1 ? migration.to : (steps[firstServiceStep - 1]?.to ?? migration.from);
}

/** Sums the time limits of the migration programs (`run`), or of the service's own migrations (`start`). */
export const limitMs = (plan: Plan, migration: Migration, part: 'run' | 'start'): number =>
  stepsOf(plan, migration).reduce(
    (sum, step) => sum + ((step.kind === 'program') === (part === 'run') ? step.timeoutMs : 0),
    0,
  );

/** The name of the snapshot step in messages. The operator has declared no migration for it. */
export const SNAPSHOT_CHANGE = `the ${SNAPSHOT_WORDS.change}`;

export function named(migration: Migration): string {
  if (snapshotFindings(migration) !== undefined) return SNAPSHOT_CHANGE;
  const { kind, from, to, releaseCommand } = migration;
  if (releaseCommand === true) return 'the release command';
  if (kind === 'fresh-root') return `the fresh root of ${to} in place of ${from}`;
  return from === to ? `the migration of ${to}` : `the migration from ${from} to ${to}`;
}
