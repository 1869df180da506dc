import { type Outcome, ok } from '@idunn/kernel';
import { type Plan, plannedSecrets, withCommandSecrets } from '@idunn/release';
import { gatherSecrets, type SecretSources } from './gather.ts';
import { notSet } from './store.ts';

/** Refuses a plan whose secrets cannot be read now, before anything is built or stopped. Names all that are not set. */
export async function checkReadable(plan: Plan, sources: SecretSources): Promise<Outcome<'readable'>> {
  const secrets = plannedSecrets(plan);
  const asked = withCommandSecrets(secrets).flatMap((secret) => ('storedFor' in secret ? [secret.name] : []));
  const stored = asked.length === 0 ? [] : ((await sources.secretStore?.list(plan.target)) ?? []);
  const missing = [...new Set(asked)].filter((name) => !stored.some((one) => one.name === name));
  if (missing.length > 0) return notSet(plan.target, missing);
  const gathered = await gatherSecrets(secrets, sources);
  return gathered.ok ? ok('readable') : gathered;
}
