import { digestJson, SERVER_PASSWORD } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import { isSecretReference, type SecretReference } from '../binding/secrets.ts';
import type { Plan, SecretGrant } from '../model/plan.ts';
import type { ImageProgram } from '../model/program.ts';
import type { AnyPlan } from '../model/site.ts';
import { parseImageName } from '../names/reference.ts';
import { serverStoreOf, type WithServer } from '../traits.ts';

const COMMAND_TIMEOUT_MS = 15_000;

type Variables<Word> = Readonly<Record<string, Word | SecretReference>>;

/** Removes secrets, and keeps the variables whose values a plan may contain. */
export const withoutSecrets = <Word>(variables: Variables<Word>): Record<string, Word> =>
  Object.fromEntries(
    Object.entries(variables).filter((entry): entry is [string, Word] => !isSecretReference(entry[1])),
  );

const secretReferences = (variables: Variables<unknown>): readonly (readonly [variable: string, secret: string])[] =>
  Object.entries(variables).flatMap(([variable, value]) =>
    isSecretReference(value) ? [[variable, value.secret]] : [],
  );

/** The grants of the secrets that `variables` refer to, and of those in `names`. */
export function compileSecrets(
  binding: Binding,
  variables: Variables<unknown>,
  names: readonly string[] = [],
): readonly SecretGrant[] {
  const references = secretReferences(variables);
  const referred = new Set(references.map(([, name]) => name).filter((name) => !names.includes(name)));
  return [...names, ...referred].map((name) => {
    const variableNames = references.filter(([, secret]) => secret === name).map(([variable]) => variable);
    return { ...sourceOf(binding, name), ...(variableNames.length === 0 ? {} : { variables: variableNames }) };
  });
}

export function sourceOf(binding: Binding, name: string): SecretGrant {
  const table = Object.hasOwn(binding.secret, name) ? binding.secret[name] : undefined;
  const carried = binding.region === undefined ? {} : { carriedFor: binding.target };
  if (table?.file !== undefined) return { name, file: table.file, ...carried };
  // Require `within`, which is set only if the server grants access. The check cannot be left to planning, because a
  // source's token is read before a plan exists (I11).
  if (table?.server && table.within)
    return { name, storedFor: table.server, storedAs: SERVER_PASSWORD, within: table.within };
  if (table?.command === undefined) return { name, storedFor: binding.target };
  const { command, environment = {}, timeout_ms: timeoutMs = COMMAND_TIMEOUT_MS } = table;
  const secrets = compileSecrets(binding, environment).flatMap((secret) => ('command' in secret ? [] : [secret]));
  return { name, command, environment: withoutSecrets(environment), secrets, timeoutMs, ...carried };
}

/**
 * Returns the binding's login if it is for the image's registry. Otherwise, only a binding with `source.image` may use
 * the machine's logins: an image that a repository names gets none (I11).
 */
export function registryLogin(binding: Binding, image: string): ImageProgram['login'] {
  const { registry, source } = binding;
  if (registry !== undefined && parseImageName(image)?.repository.startsWith(`${registry.host}/`))
    return { user: registry.user, secret: sourceOf(binding, registry.token.secret) };
  return source.image === undefined ? undefined : 'machine';
}

/** Every secret that a binding names anywhere. */
export function boundSecrets(binding: Binding): readonly SecretGrant[] {
  const holders = [binding, ...Object.values(binding.runner), ...Object.values(binding.secret)];
  const referred = holders.flatMap(({ environment = {} }) => secretReferences(environment).map(([, name]) => name));
  const origins = [binding.source, ...binding.source.submodule];
  const credentials = origins.flatMap(({ deploy_key: key, token }) => (key ?? token)?.secret ?? []);
  const otherSecrets = [
    ...binding.external_capability,
    ...(binding.credential ?? []),
    { secret: binding.registry?.token.secret },
    { secret: binding.forge?.token?.secret },
  ].flatMap(({ secret }) => secret ?? []);
  return compileSecrets(binding, {}, [
    ...new Set([
      ...Object.keys(binding.secret),
      ...referred,
      ...credentials,
      ...otherSecrets,
      ...serverSecret(binding.state),
    ]),
  ]);
}

/** Whether a binding still offers the service a secret of an earlier plan, from the same source (I11). */
export function stillGrantsSecret(binding: Binding, secret: SecretGrant): boolean {
  const offered = [...Object.keys(binding.secret), ...secretReferences(binding.environment).map(([, name]) => name)];
  const digestOf = (grant: SecretGrant): string => digestJson({ ...grant, variables: [] });
  return offered.includes(secret.name) && digestOf(sourceOf(binding, secret.name)) === digestOf(secret);
}

/** The secrets of a plan's service, build steps and database server. */
export const plannedSecrets = ({
  launch,
  runners,
  state,
}: Pick<AnyPlan, 'launch' | 'runners'> & Partial<Pick<Plan, 'state'>>): readonly SecretGrant[] => [
  ...(launch?.secrets ?? []),
  ...(launch?.program.kind === 'image' && typeof launch.program.login === 'object'
    ? [launch.program.login.secret]
    : []),
  ...serverSecret(state),
  ...Object.values(runners).flatMap(({ secrets = [] }) => secrets),
];

function serverSecret<Secret>(state: WithServer<{ readonly secret: Secret }> | null | undefined): Secret[] {
  const server = serverStoreOf(state);
  return server === undefined ? [] : [server.secret];
}

/** These secrets, and those that their commands need. */
export const withCommandSecrets = (secrets: readonly SecretGrant[]): readonly SecretGrant[] =>
  secrets.flatMap((secret) => ('command' in secret ? [secret, ...secret.secrets] : [secret]));
