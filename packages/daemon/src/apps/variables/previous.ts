// The way back from a secret's new value: finds the previous value, and words the advice that names it.

import { onDuty, type Requester } from '@idunn/authority';
import { type Binding, type Plan, serverStoreOf, withCommandSecrets } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import { boundTo, settingOf } from './settings.ts';

type Context = Pick<DaemonContext, 'secrets'>;

export async function previousValue({ secrets }: Context, target: string, name: string): Promise<Outcome<Buffer>> {
  // A failed command has gone back by itself, and a script that follows it must not go back further.
  if (await secrets.previous.hasGoneBack(target, name)) return secrets.read(target, name);
  const found = (await secrets.previous.values(target)).find((one) => one.name === name);
  if (found !== undefined) return ok(found.bytes);
  const reason =
    `Idunn has no previous value of ${name} of ${target}. ` +
    'It keeps one only until the new value has passed its watch, and none after secret rotate.';
  return refused(refusal('secret-not-set', reason, { remedy: 'Leave out --previous, and give the value yourself.' }));
}

/** The previous values of variables that are secrets. */
export async function previousVariables(
  context: Context,
  binding: Binding,
  names: readonly string[],
): Promise<Outcome<{ variables: { name: string; value: string }[] }>> {
  const variables: { name: string; value: string }[] = [];
  for (const name of new Set(names)) {
    const setting = settingOf(boundTo(binding, name));
    if (setting?.kind !== 'secret') {
      const reason = `${name} of ${binding.target} is not a secret, and only secrets have a previous value.`;
      const remedy = `For its value in a release, run idunn env set ${binding.target} ${name} --from RELEASE.`;
      return refused(refusal('secret-not-set', reason, { remedy }));
    }
    const value = await previousValue(context, binding.target, setting.value);
    if (!value.ok) return value;
    variables.push({ name, value: value.value.toString() });
  }
  return ok({ variables });
}

/**
 * Saves the values that the service runs with in place of newer ones, and returns the secrets' names. A value from
 * after `untilMs` stays. So does one that the service does not get, such as a token for its repository.
 */
export async function saveValuesInUse(
  { secrets }: Context,
  { target, launch, state }: Pick<Plan, 'target' | 'launch' | 'state'>,
  untilMs: number,
  by: Requester,
): Promise<Outcome<readonly string[]>> {
  const server = serverStoreOf(state);
  const given = withCommandSecrets([...launch.secrets, ...(server ? [server.secret] : [])]);
  const tried = (await secrets.list(target)).filter(
    ({ name, changedAtMs }) => changedAtMs <= untilMs && given.some((one) => one.name === name),
  );
  const previous = await secrets.previous.values(target);
  const values = previous.filter(({ name, isInUse }) => isInUse && tried.some((one) => one.name === name));
  const saved = values.length === 0 ? ok(null) : await secrets.set(target, values, by);
  const shown = (name: string): string => launch.secrets.find((one) => one.name === name)?.variables?.[0] ?? name;
  return saved.ok ? ok(values.map(({ name }) => shown(name))) : saved;
}

/** Returns a function that gives the field `hasPrevious` for a setting of the target. */
export async function previousMarker({ secrets }: Context, target: string) {
  const names = new Set((await secrets.previous.values(target)).map(({ name }) => name));
  return (setting: ReturnType<typeof settingOf>): { hasPrevious?: true } =>
    setting?.kind === 'secret' && names.has(setting.value) ? { hasPrevious: true } : {};
}

/**
 * Advice for a deployment that fails, if a secret has a new value that the service does not run with yet. The
 * deployment that ends a restore does not get that value, and every other one does.
 */
export async function untriedSecretsWarning(
  { store, secrets }: Pick<DaemonContext, 'store' | 'secrets'>,
  { target, launch, source }: Plan,
  { endsRestore }: { readonly endsRestore: boolean },
  isUndoneOnFailure: (secret: string) => boolean = () => false,
): Promise<string | null> {
  const previous = launch.secrets.length === 0 ? [] : await secrets.previous.values(target);
  if (previous.length === 0) return null;
  const record = await readRecord(store, 'target', target);
  const isDown = record === null || onDuty(record) === null;
  const changed = launch.secrets.filter((secret) =>
    previous.some(({ name, isInUse }) => name === secret.name && (isInUse || (isDown && !endsRestore))),
  );
  const way = wayToPrevious(target, changed);
  if (way === null) return null;
  if (endsRestore) {
    return (
      `the value of ${way.names} that ran last. A restore does not apply a value that was only saved. ` +
      `If the restored data needs it: idunn up ${target} --ref ${source.commit}`
    );
  }
  if (changed.every(({ name }) => isUndoneOnFailure(name))) return `the new value of ${way.names}.`;
  return `the new value of ${way.names}. To go back to the previous one: ${way.command}`;
}

/** The warning of a rollback by hand, if the live version has a new value that has not passed its watch. */
export async function keptSecretsWarning({ secrets }: Context, { target, launch }: Plan): Promise<string | null> {
  const previous = launch.secrets.length === 0 ? [] : await secrets.previous.values(target);
  const changed = launch.secrets.filter(({ name }) => previous.some((one) => one.name === name));
  const way = wayToPrevious(target, changed);
  return way && `A rollback keeps the new value of ${way.names}. To go back to the previous one: ${way.applying}`;
}

export interface WayToPrevious {
  readonly names: string;
  /** Saves the previous values. It also deploys those of variables. */
  readonly command: string;
  /** Only saves them. */
  readonly saving: string;
  /** Saves and deploys them. */
  readonly applying: string;
}

export function wayToPrevious(target: string, secrets: Plan['launch']['secrets']): WayToPrevious | null {
  if (secrets.length === 0) return null;
  const variableOf = (secret: (typeof secrets)[number]): string | undefined =>
    secret.around ? undefined : secret.variables?.[0];
  const variables = secrets.flatMap((secret) => variableOf(secret) ?? []);
  const files = secrets.flatMap((secret) => (variableOf(secret) === undefined ? secret.name : []));
  const names = [...variables, ...files].join(', ');
  const savingFiles = files.map((name) => `idunn secret set ${target} ${name} --previous`);
  if (variables.length === 0) {
    const command = savingFiles.join(' && ');
    return { names, command, saving: command, applying: `${command} && idunn restart ${target}` };
  }
  // The variables come last, because their command deploys.
  const command = [...savingFiles, `idunn env set ${target} ${variables.join(' ')} --previous`].join(' && ');
  return { names, command, saving: `${command} --no-restart`, applying: command };
}
