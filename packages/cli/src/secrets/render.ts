import type { DeployKey, PlanAnswer, SecretChanges, SecretList } from '@idunn/client';
import type { Style } from '../render/style.ts';
import { table } from '../render/table.ts';

type Granted = PlanAnswer['launch']['secrets'][number];

/** How a secret reaches its program, and its source. */
export function secretOf(secret: Granted): string {
  const given = `${secret.name}, as ${secret.variables?.join(' and ') ?? 'a file'}`;
  if ('file' in secret) return given;
  return `${given}, ${'command' in secret ? `from ${secret.command[0]}` : 'stored'}`;
}

/** A deploy key or token of an origin, and where it comes from. */
export function credentialOf(secret: Granted): string {
  if ('storedFor' in secret) return `${secret.name}, stored`;
  return `${secret.name}, from ${'file' in secret ? secret.file : secret.command[0]}`;
}

export const renderDeployKey = ({ target, name, publicKey, bound }: DeployKey): string[] => [
  `Stored the private half as ${name} of ${target}. Add the public half to the repository as a read-only deploy key:`,
  publicKey,
  ...(bound ? [] : [`Then run idunn edit, and add to [source] of the binding: deploy_key = { secret = "${name}" }`]),
];

export function renderSecrets({ secrets }: SecretList, style: Style): string[] {
  if (secrets.length === 0) return ['No secrets. idunn secret set SERVICE NAME stores one.'];
  return table([
    ['TARGET', 'NAME', 'SOURCE', 'VERSION', 'CHANGED', 'BY', ''].map((title) => style.dim(title)),
    ...secrets.map(({ target, name, source, bound, version, changedAt, changedBy }) => [
      target,
      name,
      source,
      `${version ?? '-'}`,
      changedAt ?? '-',
      changedBy ?? '-',
      source === 'stored' && version === null ? style.bold('not set') : bound ? '' : 'unbound',
    ]),
  ]);
}

export const renderChanges = ({ target, changes }: SecretChanges): string[] =>
  changes.flatMap(({ name, change, version, dependents }) => [
    `${name} of ${target}: ${change} (version ${version})`,
    ...(dependents === undefined || change === 'unchanged'
      ? []
      : [`Dependents keep the old value. Once ${target} has the new one, run idunn restart ${dependents.join(' ')}.`]),
  ]);

/**
 * Lists what remains to do before a program has the new values. `variables` maps each secret to its name in the env
 * file.
 */
export function nextSteps({ target, changes, ref }: SecretChanges, variables?: ReadonlyMap<string, string>): string[] {
  const unbound = changes.filter(({ bound }) => !bound).map(({ name }) => name);
  const lines = unbound.map((name) => {
    const variable = variables?.get(name) ?? name.toUpperCase();
    return `  ${variable.replaceAll(/\W/g, '_')} = { secret = "${name}" }`;
  });
  const isStale = changes.some(({ change, inUse }) => inUse && change !== 'unchanged');
  const waits = changes.some(({ change, bound, inUse }) => bound && !inUse && change !== 'unchanged');
  const byRestart = `A running process keeps the old value. idunn restart ${target} hands over to a new one.`;
  const byUp = `The containers keep the old value. idunn up ${target} replaces those that use it.`;
  return [
    ...(waits && !isStale ? [`The next deployment of ${target} uses the new value.`] : []),
    ...(isStale ? [ref === undefined ? byRestart : byUp] : []),
    ...(unbound.length === 0
      ? []
      : [
          'Not bound yet. For variables, add to [environment] of the binding, and to required_environment if it has a recipe:',
          ...lines,
        ]),
  ];
}
