// Keeps the client secret in the fleet's secret store, under the dashboard's name, which no service can have.

import type { Requester } from '@idunn/authority';
import { digestJson, type Outcome } from '@idunn/kernel';
import type { SecretStore } from '@idunn/system';
import { DASHBOARD } from '../domain-record.ts';
import type { ProviderRecord } from '../record.ts';

export type ClientSecrets = Pick<SecretStore, 'read' | 'rotate' | 'list' | 'remove'>;
type Client = Pick<ProviderRecord, 'issuer' | 'clientId'>;

const PREFIX = 'sso-client-secret-';

/** The name follows from issuer and client, so that no other provider ever gets this secret, even after a crash. */
const nameOf = ({ issuer, clientId }: Client): string => PREFIX + digestJson([issuer, clientId]).slice(-32);

export const isSameClient = (one: Client | null, other: Client | null): boolean =>
  one?.issuer === other?.issuer && one?.clientId === other?.clientId;

export async function readClientSecret(secrets: ClientSecrets, client: Client): Promise<string | null> {
  const read = await secrets.read(DASHBOARD, nameOf(client));
  return read.ok ? read.value.toString() : null;
}

export const storeClientSecret = (
  secrets: ClientSecrets,
  client: Client,
  secret: string,
  by: Requester,
): Promise<Outcome<unknown>> => secrets.rotate(DASHBOARD, [{ name: nameOf(client), bytes: Buffer.from(secret) }], by);

export async function removeOtherSecrets(secrets: ClientSecrets, kept: Client | null, by: Requester): Promise<void> {
  for (const { name } of await secrets.list(DASHBOARD)) {
    if (name.startsWith(PREFIX) && name !== (kept && nameOf(kept))) await secrets.remove(DASHBOARD, name, by);
  }
}
