import { blankTarget, chooseRelease } from '@idunn/authority';
import type { ChangeVariablesRequest } from '@idunn/client';
import type { Plan, WrittenVariable } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord, readServicePlan } from '../../core/records.ts';

/** What each variable was in a retained release, or `null` if it was not set. A secret keeps today's value. */
export async function variablesOfRelease(
  store: DaemonContext['store'],
  target: string,
  { release, names }: NonNullable<ChangeVariablesRequest['from']>,
): Promise<Outcome<ReadonlyMap<string, WrittenVariable | null>>> {
  const chosen = chooseRelease((await readRecord(store, 'target', target)) ?? blankTarget(target, ''), release);
  if (!chosen.ok) return chosen;
  const plan = await readServicePlan(store, chosen.value.plan);
  if (plan === null) return refused(refusal('release-missing', `The plan of ${release} is not recorded.`));
  const settings = new Map<string, WrittenVariable | null>();
  for (const name of names) {
    const setting = variableIn(plan, name);
    if (setting === 'filled-in') {
      const remedy = 'Write its placeholder under [environment] in the binding.';
      return refused(
        refusal('variable-has-slot', `In that release, Idunn filled ${name} in at each start.`, { remedy }),
      );
    }
    settings.set(name, setting);
  }
  return ok(settings);
}

/** A plan's variable as a binding would write it. `filled-in`: it has placeholders, which the plan has expanded. */
export function variableIn({ launch }: Plan, name: string): WrittenVariable | null | 'filled-in' {
  const secret = launch.secrets.find(({ variables }) => variables?.includes(name));
  if (secret !== undefined) return { secret: secret.name };
  const value = Object.hasOwn(launch.environment, name) ? launch.environment[name] : undefined;
  if (value === undefined) return null;
  return 'literal' in value ? { text: value.literal } : 'filled-in';
}
