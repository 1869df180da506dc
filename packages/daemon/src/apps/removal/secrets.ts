// Decides which stored secrets stay when a removal keeps the data. Idunn cannot tell which of them open that data, such
// as a database's password or an encryption key, so it keeps all that the service gets.

import { type Binding, boundSecrets, plannedSecrets, type SecretGrant, withCommandSecrets } from '@idunn/config';
import type { SecretStore } from '@idunn/system';
import type { FleetSource } from '../../core/fleet/fleet-source.ts';
import { type RecordReader, readRecord } from '../../core/records.ts';
import { recordedPlan } from './records.ts';

interface Context {
  readonly fleet: FleetSource;
  readonly store: RecordReader;
  readonly secrets: SecretStore;
}

/** The binding's secrets without its logins to the repository, the forge and the registry, which open no data. */
function secretsOfService(binding: Binding): readonly SecretGrant[] {
  const origins = [binding.source, ...binding.source.submodule];
  const logins = [
    ...origins.flatMap((one) => [one.deploy_key, one.token]),
    binding.registry?.token,
    binding.forge?.token,
  ];
  return boundSecrets(binding).filter(({ name }) => logins.every((login) => login?.secret !== name));
}

/** The names under which the target reads the stored secrets that belong with its data. A preview's is only a copy. */
export async function namesOfDataSecrets(
  { fleet, store }: Omit<Context, 'secrets'>,
  target: string,
): Promise<readonly string[]> {
  const binding = fleet.last.fleet.bindings.get(target)?.binding;
  const plan = await recordedPlan(store, target);
  const hasData = Boolean(plan?.state ?? binding?.state);
  if (!hasData || binding?.preview_of !== undefined) return [];
  const needed = withCommandSecrets([
    ...(binding === undefined ? [] : secretsOfService(binding)),
    ...(plan === null ? [] : plannedSecrets({ ...plan, runners: {} })),
  ]);
  return needed.flatMap((secret) => ('storedFor' in secret ? secret.name : []));
}

/** Those of them that have a value. */
export async function secretsOfData(context: Context, target: string): Promise<readonly string[]> {
  const needed = await namesOfDataSecrets(context, target);
  return (await context.secrets.list(target)).map(({ name }) => name).filter((name) => needed.includes(name));
}

/** The secrets that the removal in progress must keep. */
export async function secretsToKeep(context: Context, target: string): Promise<readonly string[]> {
  const { store } = context;
  const [running] = (await readRecord(store, 'target', target))?.queue ?? [];
  const request = running === undefined ? undefined : (await readRecord(store, 'transaction', running))?.request;
  const leavesNoData = request?.kind === 'remove' && request.deleteState && !request.keepSecrets;
  return leavesNoData ? [] : secretsOfData(context, target);
}
