// Names the stored secrets that may keep a stopped service from starting. Only a running service has previous values.
import { admissionsOf, onDuty } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import type { SecretStore } from '@idunn/system';
import { type RecordReader, readRecord } from '../../core/records.ts';

/** Advice for a service that is down, if it gets secrets that have changed since its last deployment. */
export async function untriedSecretsWarning(
  { store, secrets }: { readonly store: RecordReader; readonly secrets: Pick<SecretStore, 'list'> },
  { target, launch }: Plan,
): Promise<string | null> {
  const record = launch.secrets.length === 0 ? null : await readRecord(store, 'target', target);
  const [last] = record === null || onDuty(record) !== null ? [] : admissionsOf(record);
  if (last === undefined) return null;
  const isGiven = (name: string): boolean => launch.secrets.some((one) => 'storedFor' in one && one.name === name);
  const names = (await secrets.list(target))
    .filter(({ name, changedAtMs }) => isGiven(name) && changedAtMs > last.admittedAt.wallMs)
    .map(({ name }) => name);
  if (names.length === 0) return null;
  return (
    `the value of ${names.join(', ')} has changed since the last deployment. ` +
    `If it is wrong, run idunn secret set ${target} ${names.length === 1 ? names.join() : 'NAME'}, ` +
    `and then idunn up ${target}.`
  );
}
