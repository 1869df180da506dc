import {
  type SecretGrant,
  type ServerKind,
  type StateContract,
  serverStoreOf,
  withCommandSecrets,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused, SERVERS } from '@idunn/kernel';
import { gatherSecrets, type SecretSources } from './gather.ts';
import { notSet } from './store.ts';

/** Refuses secrets that cannot be read now, before anything is built or stopped. Names all that are not set. */
export async function checkReadable(
  target: string,
  secrets: readonly SecretGrant[],
  sources: SecretSources,
  state?: StateContract | null,
): Promise<Outcome<'readable'>> {
  const server = serverStoreOf(state);
  const unset = await whyUnset(target, secrets, sources, server && { ...server, secret: server.secret.name });
  if (unset !== null) return unset;
  const gathered = await gatherSecrets(secrets, sources);
  return gathered.ok ? ok('readable') : gathered;
}

/**
 * Returns a refusal that names every stored secret without a value, or `null` if all are set. `server` names the secret
 * with a database server's URL, which gets its own remedy.
 */
export async function whyUnset(
  target: string,
  secrets: readonly SecretGrant[],
  sources: SecretSources,
  server?: { readonly kind: ServerKind; readonly secret: string },
) {
  const requiredNames = withCommandSecrets(secrets).flatMap((secret) =>
    'storedFor' in secret && secret.storedFor === target ? [secret.name] : [],
  );
  const stored = requiredNames.length === 0 ? [] : ((await sources.secretStore?.list(target)) ?? []);
  const missing = [...new Set(requiredNames)].filter((name) => !stored.some((entry) => entry.name === name));
  const others = missing.filter((name) => name !== server?.secret);
  const othersRefusal = others.length === 0 ? null : notSet(target, others);
  if (server === undefined || !missing.includes(server.secret)) return othersRefusal;
  return alsoRefused(noServer(target, server.secret, server.kind), othersRefusal);
}

/** One refusal for two causes, under the code of the first. */
export function alsoRefused<T>(first: Outcome<T>, second: Outcome<never> | null): Outcome<T> {
  if (first.ok || second?.ok !== false) return first;
  const [firstRefusal, secondRefusal] = [first.refusal, second.refusal];
  return refused({
    ...firstRefusal,
    reason: `${firstRefusal.reason}\n${secondRefusal.reason}`,
    remedy: `${firstRefusal.remedy}\n${secondRefusal.remedy}`,
  });
}

const TO_DECLINE = {
  postgres: 'run idunn init --no-postgres --overwrite',
  mysql: 'write own_database = true in place of mysql in [state] of the binding',
};

/** The secret with Idunn's URL of a database server is not set. */
export function noServer(target: string, name: string, kind: ServerKind): Outcome<never> {
  const remedy =
    `Run idunn ${kind} setup ${target}, or without a server on this machine idunn add ${kind} --to ${target}. ` +
    `For a hosted server, store its URL with idunn secret set ${target} ${name}. ` +
    `To keep a database of your own, ${TO_DECLINE[kind]}.`;
  return refused(refusal('secret-not-set', `${target} has no ${SERVERS[kind].title} server yet.`, { remedy }));
}
