import { blankTarget, chooseRelease } from '@idunn/authority';
import type { ChangeVariablesRequest } from '@idunn/client';
import type { WrittenVariable } from '@idunn/config';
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
  const plain = new Map(Object.entries(plan.launch.environment));
  const settings = new Map<string, WrittenVariable | null>();
  for (const name of names) {
    const secret = plan.launch.secrets.find(({ variables }) => variables?.includes(name));
    const value = plain.get(name);
    if (secret !== undefined) settings.set(name, { secret: secret.name });
    else if (value === undefined) settings.set(name, null);
    else if ('literal' in value) settings.set(name, { text: value.literal });
    else {
      const remedy = 'Write its placeholder under [environment] in the binding.';
      return refused(
        refusal('variable-has-slot', `In that release, Idunn filled ${name} in at each start.`, { remedy }),
      );
    }
  }
  return ok(settings);
}
