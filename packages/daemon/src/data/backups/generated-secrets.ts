// Nobody has a copy of a secret that Idunn has generated, and the data may be useless without it. So each backup holds
// those secrets, encrypted, and a restore brings them back.

import type { Requester } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { BackupManifest } from '@idunn/stores';
import type { SecretValue } from '@idunn/system';
import type { DaemonContext } from '../../core/context.ts';

type Context = Pick<DaemonContext, 'fleet' | 'secrets'>;
type Field = Pick<BackupManifest, 'generatedSecrets'>;

/** An operator may have replaced a generated value with a larger one, and a manifest's size is limited. */
const VALUE_LIMIT_BYTES = 256;
const BY_RESTORE: Requester = { actor: 'idunn', tenant: 'local', reason: 'the restored data needs it' };

/** An added server's password opens no data, and its clients run with today's. A preview's data is only a copy. */
function generatedNames({ fleet }: Context, target: string): readonly string[] {
  const binding = fleet.last.fleet.bindings.get(target)?.binding;
  if (binding === undefined || binding.source.server !== undefined || binding.preview_of !== undefined) return [];
  return Object.keys(binding.secret).filter((name) => binding.secret[name]?.generate === true);
}

/** The manifest's field, with the values that the service runs with. A secret that cannot be read stops no backup. */
export async function generatedSecretsOf(context: Context, target: string): Promise<Field> {
  const [{ secrets }, names] = [context, generatedNames(context, target)];
  if (names.length === 0) return {};
  const inUse = (await secrets.previous.values(target)).filter(({ isInUse }) => isInUse);
  const values: SecretValue[] = [];
  for (const name of names) {
    const current = await secrets.read(target, name);
    const bytes = inUse.find((one) => one.name === name)?.bytes ?? (current.ok ? current.value : null);
    if (bytes !== null && bytes.length <= VALUE_LIMIT_BYTES) values.push({ name, bytes });
  }
  const encrypted = await secrets.inBackups.encrypt(target, values);
  return encrypted.ok && values.length > 0 ? { generatedSecrets: encrypted.value } : {};
}

/**
 * Stores the backup's secrets that have no value. That changes nothing that runs, so it may precede the restore.
 * Returns a warning if the data may need some that this machine cannot decrypt.
 */
export async function addMissingSecrets(
  context: Context,
  target: string,
  { generatedSecrets = {} }: Field,
): Promise<Outcome<readonly string[]>> {
  const { secrets } = context;
  const values = await secrets.inBackups.decrypt(target, generatedSecrets);
  const added = await secrets.add(target, values, BY_RESTORE);
  if (!added.ok) return added;
  const given = (await secrets.list(target)).filter(({ changedBy }) => changedBy !== BY_RESTORE.actor);
  const known = new Set([...values, ...given].map(({ name }) => name));
  const unread = generatedNames(context, target).filter((name) => name in generatedSecrets && !known.has(name));
  const warning =
    `The backup holds ${unread.join(', ')} encrypted with another secrets.key, so ${target} keeps today’s values. ` +
    `If the data needs the earlier ones: idunn secret set ${target} NAME`;
  return ok(unread.length === 0 ? [] : [warning]);
}

/**
 * Call it once the data is replaced. A value that Idunn has generated anew, as for a service that was removed and
 * added again, gives way to the backup's, and stays as the previous one. A value that an operator has set stays.
 */
export async function replaceRegeneratedSecrets(
  context: Context,
  target: string,
  { generatedSecrets = {} }: Field,
): Promise<Outcome<unknown>> {
  const [{ secrets }, names] = [context, generatedNames(context, target)];
  const own = (await secrets.list(target)).filter(
    ({ name, changedBy }) => names.includes(name) && changedBy === BY_RESTORE.actor,
  );
  const values = await secrets.inBackups.decrypt(target, generatedSecrets);
  const due = values.filter(({ name }) => own.some((one) => one.name === name));
  return due.length === 0 ? ok(null) : secrets.carryOver(target, due, BY_RESTORE);
}
