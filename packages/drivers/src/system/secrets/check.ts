import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type SecretGrant, type StateContract, serverStoreOf, withCommandSecrets } from '@idunn/release';
import { gatherSecrets, type SecretSources } from './gather.ts';
import { notSet } from './store.ts';

/** Refuses secrets that cannot be read now, before anything is built or stopped. Names all that are not set. */
export async function checkReadable(
  target: string,
  secrets: readonly SecretGrant[],
  sources: SecretSources,
  state?: StateContract | null,
): Promise<Outcome<'readable'>> {
  const asked = withCommandSecrets(secrets).flatMap((secret) =>
    'storedFor' in secret && secret.storedFor === target ? [secret.name] : [],
  );
  const stored = asked.length === 0 ? [] : ((await sources.secretStore?.list(target)) ?? []);
  const missing = [...new Set(asked)].filter((name) => !stored.some((one) => one.name === name));
  const server = serverStoreOf(state)?.secret.name;
  if (server !== undefined && missing.includes(server)) return noServer(target, server);
  if (missing.length > 0) return notSet(target, missing);
  const gathered = await gatherSecrets(secrets, sources);
  return gathered.ok ? ok('readable') : gathered;
}

/** The secret with Idunn's URL of a PostgreSQL server is not set. */
export function noServer(target: string, name: string): Outcome<never> {
  const remedy =
    `Run idunn postgres setup ${target}. ` +
    `For a hosted server, store its URL with idunn secret set ${target} ${name}. ` +
    'To keep a database of your own, run idunn init --no-postgres --overwrite.';
  return refused(refusal('secret-not-set', `${target} has no PostgreSQL server yet.`, { remedy }));
}
