// Nobody has a copy of a secret that Idunn has generated, and the data may be useless without it. So each backup holds
// those secrets, encrypted, and a restore brings them back.

import type { Requester } from '@idunn/authority';
import type { HostBackups } from '@idunn/host';
import { consentTo, type Outcome, ok, type Question } from '@idunn/kernel';
import type { BackupManifest } from '@idunn/stores';
import type { SecretValue } from '@idunn/system';
import { looksGenerated } from '../../apps/generated-secrets.ts';
import type { DaemonContext } from '../../core/context.ts';

type Context = Pick<DaemonContext, 'fleet' | 'secrets'>;
export type SecretsField = Pick<BackupManifest, 'generatedSecrets'>;

/** A value of this size is a key file or the like, which nobody guesses. */
const KEY_FILE_BYTES = 1_024;
const BY_RESTORE: Requester = { actor: 'idunn', tenant: 'local', reason: 'the restored data needs it' };

/** An added server's password opens no data, and its clients run with today's. A preview's data is only a copy. */
function generatedNames({ fleet }: Context, target: string): readonly string[] {
  const binding = fleet.last.fleet.bindings.get(target)?.binding;
  if (binding === undefined || binding.source.server !== undefined || binding.preview_of !== undefined) return [];
  return Object.keys(binding.secret).filter((name) => binding.secret[name]?.generate === true);
}

/** The values of a secret that the target has now: first the one that it runs with, then the one that is stored. */
async function valuesOf({ secrets }: Context, target: string, name: string): Promise<readonly SecretValue[]> {
  const inUse = (await secrets.previous.values(target)).filter((one) => one.isInUse && one.name === name);
  const current = await secrets.read(target, name);
  return [...inUse, ...(current.ok ? [{ name, bytes: current.value }] : [])];
}

const isRandom = ({ name, bytes }: SecretValue): boolean =>
  bytes.length >= KEY_FILE_BYTES || looksGenerated(name, String(bytes));

/**
 * The manifest's field for a backup on a machine. A secret that cannot be read stops no backup. It gets an empty entry,
 * so that a restore asks about it.
 */
export async function generatedSecretsOf(
  context: Context,
  target: string,
  backups: Pick<HostBackups, 'secretsIn'> | undefined,
): Promise<SecretsField> {
  const [{ secrets }, generated] = [context, generatedNames(context, target)];
  if (generated.length === 0 || backups?.secretsIn === undefined) return {};
  const names = (await secrets.list(target)).flatMap(({ name }) => (generated.includes(name) ? name : []));
  if (names.length === 0) return {};
  const values = await Promise.all(names.map(async (name) => (await valuesOf(context, target, name)).slice(0, 1)));
  const judged = values.flat().map((value) => ({ ...value, isRandom: isRandom(value) }));
  const encrypted = await secrets.inBackups.encrypt(target, judged);
  return { generatedSecrets: Object.fromEntries(names.map((name) => [name, encrypted[name] ?? ''])) };
}

/** Stores the backup's secrets that have no value. That changes nothing that runs, so it may precede the restore. */
export async function addMissingSecrets(
  { secrets }: Context,
  target: string,
  { generatedSecrets }: SecretsField,
): Promise<Outcome<unknown>> {
  if (generatedSecrets === undefined) return ok(null);
  return secrets.add(target, await secrets.inBackups.decrypt(target, generatedSecrets), BY_RESTORE);
}

/** One question for each secret of the backup that this machine can neither decrypt nor has already. */
export async function questionsOnSecrets(
  context: Context,
  target: string,
  { generatedSecrets }: SecretsField,
): Promise<readonly Question[]> {
  if (generatedSecrets === undefined) return [];
  const { inBackups } = context.secrets;
  const readable = (await inBackups.decrypt(target, generatedSecrets)).map(({ name }) => name);
  const questions: Question[] = [];
  for (const name of generatedNames(context, target)) {
    if (!Object.hasOwn(generatedSecrets, name) || readable.includes(name)) continue;
    const values = await valuesOf(context, target, name);
    if ((await Promise.all(values.map((value) => inBackups.matches(generatedSecrets, value)))).includes(true)) continue;
    const danger =
      `The backup’s data may have been written with another ${name}, which ${target} needs to read it. ` +
      'Idunn cannot decrypt the earlier value: the backup lacks it, or is of another secrets.key or service.';
    questions.push({ consent: consentTo('no-restore', name), danger });
  }
  return questions;
}

/**
 * Call it once the data is replaced. A value that Idunn has generated anew, as for a service that was removed and
 * added again, gives way to the backup's, and stays as the previous one. A value that an operator has set stays.
 */
export async function replaceRegeneratedSecrets(
  context: Context,
  target: string,
  { generatedSecrets }: SecretsField,
): Promise<Outcome<unknown>> {
  if (generatedSecrets === undefined) return ok(null);
  const [{ secrets }, names] = [context, generatedNames(context, target)];
  const own = (await secrets.list(target)).filter(
    ({ name, changedBy }) => names.includes(name) && changedBy === BY_RESTORE.actor,
  );
  const values = await secrets.inBackups.decrypt(target, generatedSecrets);
  const due = values.filter(({ name }) => own.some((one) => one.name === name));
  return due.length === 0 ? ok(null) : secrets.carryOver(target, due, BY_RESTORE);
}
