import { type Outcome, ok } from '@idunn/kernel';
import { type SecretGrant, withCommandSecrets } from '@idunn/release';
import { gatherSecrets, type SecretSources } from './gather.ts';
import { notSet } from './store.ts';

/** Refuses secrets that cannot be read now, before anything is built or stopped. Names all that are not set. */
export async function checkReadable(
  target: string,
  secrets: readonly SecretGrant[],
  sources: SecretSources,
): Promise<Outcome<'readable'>> {
  const asked = withCommandSecrets(secrets).flatMap((secret) =>
    'storedFor' in secret && secret.storedFor === target ? [secret.name] : [],
  );
  const stored = asked.length === 0 ? [] : ((await sources.secretStore?.list(target)) ?? []);
  const missing = [...new Set(asked)].filter((name) => !stored.some((one) => one.name === name));
  if (missing.length > 0) return notSet(target, missing);
  const gathered = await gatherSecrets(secrets, sources);
  return gathered.ok ? ok('readable') : gathered;
}
