// What the preview of a Compose project needs beyond that of any other service.
import { lastServed } from '@idunn/authority';
import { type Binding, generatedFormOf, type PreviewSettings, projectOf, sourceOf } from '@idunn/config';
import { isPlainValue, readEnvFile } from '@idunn/init';
import { SERVER_KINDS } from '@idunn/kernel';
import { projectOrder } from '@idunn/release';
import type { PreviewDeps } from '../apps/previews/deps.ts';
import { withStandIns } from '../apps/previews/variables.ts';
import { settingOf } from '../apps/variables/settings.ts';
import { readRecord, readServicePlan } from '../core/records.ts';

const SERVER = new RegExp(String.raw`^(?:${SERVER_KINDS.join('|')}|mongodb|amqp)[\w+]*://`);
/** A login, a host without a dot, a port, and the name of a database. */
const ADDRESS = /^(?:[\w.-]*:[^\s/@{}]+@)?[\w-]+(?::\d+)?(?:\/[\w-]*)?$/;
const USUAL_OPTION = /^(?:sslmode|schema|charset|authSource|serverVersion|pool|connection_limit)=[\w.-]*$/;

/** Whether a text is the URL of a server in the project, in which nothing but the password can be secret. */
export function isContainerUrl(text: string): boolean {
  if (/^https?:\/\/[\w-]+(?::\d+)?\/?$/.test(text)) return true;
  const [address = '', ...options] = text.replace(SERVER, '').split(/[?&]/);
  return SERVER.test(text) && ADDRESS.test(address) && options.every((option) => USUAL_OPTION.test(option));
}

/**
 * Reads a secret's value, or returns `null` if it has none here. A secret that comes from a command is skipped, because
 * a preview's substitute value is not worth a call of the operator's password manager.
 */
export async function storedText({ drivers }: PreviewDeps, binding: Binding, name: string): Promise<string | null> {
  const secret = sourceOf(binding, name);
  const read = 'command' in secret ? null : await drivers.readSecret(secret);
  return read?.ok ? read.value.toString() : null;
}

/**
 * Reads a project's variables whose names ask for a generated value. For a secret without a value, the secret's name is
 * used instead.
 */
export async function templateValues(
  deps: PreviewDeps,
  binding: Binding,
  variables: Binding['environment'],
): Promise<ReadonlyMap<string, string>> {
  const values = new Map<string, string>();
  for (const [name, bound] of Object.entries(variables)) {
    if (binding.compose === undefined || generatedFormOf(name) === null) continue;
    const { kind, value = '' } = settingOf(bound) ?? {};
    values.set(name, kind === 'secret' ? ((await storedText(deps, binding, value)) ?? value) : value);
  }
  return values;
}

/**
 * Finds the secrets that hold the URL of a server in the project, and returns them as plain variables. The preview then
 * gets each URL with its own password. Otherwise the variable would have no value there.
 */
export async function containerUrls(deps: PreviewDeps, binding: Binding): Promise<Binding['environment']> {
  const urls: Binding['environment'] = {};
  for (const [name, bound] of Object.entries(binding.compose ? binding.environment : {})) {
    const setting = settingOf(bound);
    const text = setting?.kind === 'secret' ? await storedText(deps, binding, setting.value) : null;
    if (text !== null && isContainerUrl(text)) urls[name] = { text, always: true };
  }
  return urls;
}

/**
 * The preview's substitute for a secret that holds a whole env file. It keeps the file's names and plain settings.
 * Returns `null` for any other secret.
 */
export function envFileStandIn(
  binding: Binding,
  secret: string,
  text: string,
  standIn: (value: string) => string,
): string | null {
  const [path = ''] =
    Object.entries(binding.compose?.untracked ?? {}).find(([, file]) => 'secret' in file && file.secret === secret) ??
    [];
  if (!/(?:^|[./_-])env(?:$|[._-][^/]*$)/.test(path)) return null;
  const previewValue = (name: string, value: string): string =>
    isPlainValue(name, value) ? value : isContainerUrl(value) ? withStandIns(value, standIn, true) : standIn(value);
  try {
    return (
      [...readEnvFile(path, text)].map(([name, value]) => `${name}=${previewValue(name, value)}\n`).join('') || null
    );
  } catch {
    // The secret is named like an env file, but does not hold one.
    return null;
  }
}

/** The fields of a scrub request that give the copied databases the preview's passwords. Empty except for a project. */
export function projectScrub(
  { context }: PreviewDeps,
  preview: string,
  { container }: Pick<PreviewSettings, 'container'>,
) {
  const binding = context.fleet.last.fleet.bindings.get(preview)?.binding;
  if (binding?.compose === undefined) return {};
  const { environment, secrets } = projectOrder(binding, binding.compose);
  return { project: { container, environment, secrets } };
}

/** Notes for the operator on which parts of the compose file and of production's data a running preview lacks. */
export async function projectNotes(
  { context: { store } }: PreviewDeps,
  preview: string,
  { data, uploads, scrub, neutralise }: PreviewSettings,
): Promise<readonly string[]> {
  const record = await readRecord(store, 'target', preview);
  const served = record && lastServed(record);
  const plan = served && (await readServicePlan(store, served.plan));
  const contract = plan ? projectOf(plan.launch) : null;
  const [withheld, unlimited] = [contract?.withheld, contract?.unenforcedLimits?.join(' or ')];
  if (withheld === undefined) return [];
  const isScrubbed = scrub !== false || neutralise.length > 0;
  const copiedDatabases = `PostgreSQL, MySQL or SQLite database${isScrubbed ? ' that the scrub changes' : ''}`;
  const otherDataNote = uploads
    ? 'Redis and other databases start empty. Other files are copied as they are, and may still hold deleted data.'
    : 'All other data starts empty.';
  return [
    ...(unlimited
      ? [`Docker on this server cannot limit ${unlimited}, so this preview can slow or stop your other apps.`]
      : []),
    ...(withheld.length > 0
      ? [`A preview gets nothing of the server, so it runs without ${withheld.join(', ')}.`]
      : []),
    ...(data === 'copy' ? [`A copy has the rows of each ${copiedDatabases}. ${otherDataNote}`] : []),
  ];
}
