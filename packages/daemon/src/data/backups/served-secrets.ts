// On a new server, a service must start with the values that opened its data, and not with one that was only saved.

import { join } from 'node:path';
import type { Requester } from '@idunn/authority';
import { type Clock, type Outcome, ok, type RecordStore } from '@idunn/kernel';
import { createSecretStore, type SecretStore } from '@idunn/system';
import { secretUsers } from '../../apps/secret-users.ts';

/** The secrets in the records and the state directory of an unpacked backup. */
export const secretsInBackup = (records: RecordStore, state: string, clock: Clock): SecretStore =>
  createSecretStore({
    records,
    keyFile: join(state, 'secrets.key'),
    clock,
    usersOf: async (target) => ({ ...(await secretUsers(records, target)), names: [] }),
  });

/** Makes the values that the target ran with its current ones. Those that they replace become previous values. */
export async function adoptServedSecrets(
  from: SecretStore,
  to: SecretStore,
  target: string,
  by: Requester,
): Promise<Outcome<unknown>> {
  const served = (await from.previous.values(target)).filter(({ isInUse }) => isInUse);
  // Replicas may differ, but a secret can be set only once in a call.
  const values = [...new Map(served.map((value) => [value.name, value])).values()];
  return values.length === 0 ? ok(null) : to.carryOver(target, values, { ...by, reason: 'the value that it ran with' });
}

/** Copies a target's secrets with their previous values. */
export async function copySecrets(
  from: SecretStore,
  to: SecretStore,
  target: string,
  by: Requester,
): Promise<Outcome<unknown>> {
  const values = (await from.previous.values(target)).flatMap(({ isInUse, ...value }) => (isInUse ? [] : value));
  for (const { name } of await from.list(target)) {
    const read = await from.read(target, name);
    if (!read.ok) return read;
    values.push({ name, bytes: read.value });
  }
  for (const value of values) {
    const stored = await to.carryOver(target, [value], by);
    if (!stored.ok) return stored;
  }
  return adoptServedSecrets(from, to, target, by);
}
