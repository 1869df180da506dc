// Warns about the variables that a rollback has undone. A rollback starts a release with its old variables, but leaves
// the binding as it is. So the next deployment brings the newer values back.
import { type Admission, admissionsOf } from '@idunn/authority';
import type { Binding, Plan } from '@idunn/config';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord, readServicePlan } from '../../core/records.ts';
import { keptSecretsWarning } from './previous.ts';
import { listVariables } from './settings.ts';

type Context = Pick<DaemonContext, 'store' | 'fleet'>;

/** The variables that a rollback to `release` has undone, and that the binding still has. */
export interface RolledBackVariables {
  readonly names: string[];
  readonly release: string;
}

/** The command that saves the values which these variables have in a release. */
export const takingVariables = (target: string, names: readonly string[], release: string): string =>
  `idunn env set ${target} ${names.join(' ')} --from ${release.slice(7, 19)}`;

export const keepBackAdvice = (
  target: string,
  { names, release }: RolledBackVariables,
): { readonly text: string; readonly command: string } => ({
  text:
    `The rolled-back change of ${names.join(', ')} is still saved, ` +
    'and the next restart or deployment brings it back. To keep it back',
  command: `${takingVariables(target, names, release)} --no-restart`,
});

/**
 * The names of the variables in the wanted state. Those with placeholders are left out, because Idunn fills them in and
 * no person has changed them.
 */
const namesIn = (binding: Binding, plan: Plan, wanted: 'deployed' | 'pending'): string[] =>
  listVariables(binding, plan, new Set())
    .filter(({ state, setting }) => state === wanted && setting !== null && setting.kind !== 'slots')
    .map(({ name }) => name);

/** The saved variables that `plan` lacks, and that one of the releases had. A value that never was live is left out. */
async function undoneBy({ store, fleet }: Context, plan: Plan, releases: readonly Admission[]): Promise<string[]> {
  const binding = fleet.last.fleet.bindings.get(plan.target)?.binding;
  const pending = binding === undefined ? [] : namesIn(binding, plan, 'pending');
  if (binding === undefined || pending.length === 0) return [];
  const plans = await Promise.all(releases.map((one) => readServicePlan(store, one.plan)));
  const served = new Set(plans.flatMap((one) => (one === null ? [] : namesIn(binding, one, 'deployed'))));
  return pending.filter((name) => served.has(name));
}

async function releasesOf({ store }: Context, target: string): Promise<readonly Admission[]> {
  const record = await readRecord(store, 'target', target);
  return record === null ? [] : admissionsOf(record);
}

export async function rolledBackVariables(context: Context, target: string): Promise<RolledBackVariables | null> {
  const [latest, ...earlier] = await releasesOf(context, target);
  if (latest === undefined || earlier.length === 0) return null;
  if ((await readRecord(context.store, 'transaction', latest.transaction))?.request.kind === 'up') return null;
  const plan = await readServicePlan(context.store, latest.plan);
  const names = plan === null ? [] : await undoneBy(context, plan, earlier);
  return names.length === 0 ? null : { names, release: latest.release };
}

/** The warning of a rollback to the release `retained`, or else of a deployment that brings a variable back. */
export async function rolledBackWarning(
  context: Context & Pick<DaemonContext, 'secrets'>,
  plan: Plan,
  retained?: string,
  hasPreviousSecrets = false,
): Promise<string | null> {
  const { target } = plan;
  if (retained !== undefined) {
    const names = await undoneBy(context, plan, await releasesOf(context, target));
    const { text, command } = keepBackAdvice(target, { names, release: retained });
    const ofSecrets = hasPreviousSecrets ? null : await keptSecretsWarning(context, plan);
    return [names.length > 0 && `${text}: ${command}`, ofSecrets].filter(Boolean).join('\n') || null;
  }
  const undone = await rolledBackVariables(context, target);
  if (undone === null) return null;
  const command = takingVariables(target, undone.names, undone.release);
  return (
    `This brings back the change of ${undone.names.join(', ')}, which a rollback had undone. ` +
    `To undo it for good: ${command}`
  );
}
