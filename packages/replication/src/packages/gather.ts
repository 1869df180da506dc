import {
  type AnyPlan,
  boundJobsOf,
  boundSecrets,
  canaryPolicyOf,
  type SecretGrant,
  withCommandSecrets,
  writtenJobsOf,
} from '@idunn/config';
import { removedSecrets, storedNames } from '@idunn/region';
import { type Bundle, type Carried, sourceId } from './carried.ts';
import { gatherCertificates } from './certificates.ts';
import type { PackagesOptions } from './context.ts';
import { gatherDataVersions } from './data-versions.ts';
import { type HeldPackage, readInventory } from './inventory.ts';
import { liveVersions } from './versions.ts';

type Content = Omit<Bundle, 'stamp' | 'by'>;

/**
 * Collects the secrets and certificates that another machine would need to run the admitted release, the last package,
 * or `next`. Stored secrets and files are read as for a restart. A secret's command runs only for `next`; otherwise the
 * value of the last launch is used. `unconfirmed` is the bundle in the bucket, which this machine may have written
 * without getting the reply.
 */
export async function gatherBundle(
  options: PackagesOptions,
  service: string,
  carried: Carried | null,
  next: HeldPackage | null,
  unconfirmed: Bundle | null = null,
): Promise<Content> {
  const { context, drivers } = options;
  const { root, bindings } = context.fleet.last.fleet;
  const { held } = await readInventory(context.directories.state, service);
  const admitted = await options.records.admitted(service);
  const plans = [next?.plan, held[0]?.plan, admitted?.plan].filter((plan): plan is AnyPlan => plan !== undefined);
  const { binding, document } = bindings.get(service) ?? {};
  // A binding with a fault keeps its last jobs, as it does on the home.
  const jobs = binding && document ? boundJobsOf(binding) && writtenJobsOf(document.text) : carried?.bundle.jobs;
  const hasCanaries = binding ? binding.policy === canaryPolicyOf(service) : carried?.bundle.hasCanaries === true;

  // A provider's credential is left out, because it is sent in the provider's own bundle.
  const belongsToProvider = (secret: SecretGrant): boolean =>
    ('storedFor' in secret ? secret.storedFor : (secret.carriedFor ?? service)) !== service;
  const named = withCommandSecrets([
    ...plans.flatMap(({ launch }) => launch?.secrets ?? []).filter((secret) => !belongsToProvider(secret)),
    ...(binding?.region === undefined ? [] : boundSecrets(binding)),
  ]);
  const stored = await context.secrets.list(service);
  // Stored secrets that nothing names are sent too, because a user often stores a secret before the binding names it.
  const unnamed = stored
    .filter(({ name }) => !named.some((one) => 'storedFor' in one && one.name === name))
    .map(({ name }): SecretGrant => ({ name, storedFor: service }));
  const grants = [...named, ...unnamed];

  const activation = admitted?.activation;
  const lastLaunch = activation === undefined ? null : await context.secrets.given.of(activation);
  const isInPlan = (plan: AnyPlan | undefined, secret: SecretGrant): boolean =>
    plan?.launch?.secrets.some((one) => sourceId(one, root) === sourceId(secret, root)) === true;

  async function currentValue(secret: SecretGrant): Promise<Buffer | undefined> {
    const read = !('command' in secret) || isInPlan(next?.plan, secret) ? await drivers.readSecret(secret) : null;
    if (read?.ok === true) return read.value;
    if (lastLaunch?.ok !== true || !isInPlan(admitted?.plan, secret)) return undefined;
    return lastLaunch.value.find(({ name }) => name === secret.name)?.bytes;
  }

  const secrets: Content['secrets'][number][] = [];
  for (const [source, secret] of new Map(grants.map((grant) => [sourceId(grant, root), grant]))) {
    const isStored = 'storedFor' in secret;
    const before = isStored ? undefined : carried?.bundle.secrets.find((one) => one.source === source)?.value;
    const value = (await currentValue(secret))?.toString('base64') ?? before;
    if (value !== undefined) secrets.push({ name: secret.name, source, isStored, value });
  }

  const packages = [...new Set([...(next === null ? [] : [next]), ...held].map((one) => one.package))].toSorted();
  const sorted = secrets.toSorted((a, b) => a.source.localeCompare(b.source));
  // A machine that has received no bundle yet reports no removals, because it may simply never have had a secret.
  const earlier = carried === null ? [] : [carried.bundle, unconfirmed ?? carried.bundle];
  const removed = removedSecrets(earlier, [...stored.map(({ name }) => name), ...storedNames({ secrets })]);
  const certificates = await gatherCertificates(options, plans, carried);
  const versions = await liveVersions(options, service);
  const dataVersions = await gatherDataVersions(options, service, carried?.bundle.dataVersions ?? [], next);
  return {
    packages,
    ...(versions.length > 0 && { versions }),
    ...(dataVersions.length > 0 && { dataVersions }),
    ...(jobs && { jobs }),
    ...((hasCanaries || carried?.bundle.hasCanaries !== undefined) && { hasCanaries }),
    secrets: sorted,
    ...(removed.length > 0 && { removed }),
    ...certificates,
  };
}
