// Decides which data goes to the off-site bucket. This file loads neither the S3 client nor the age library.

import { join, resolve } from 'node:path';
import { type Binding, type Fleet, machineOfFiles, type OffsiteSettings } from '@idunn/config';
import { isOnDiskOf } from '@idunn/host';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { backupOfServer, snapshotTaker, storesIn } from '../../core/fleet/apps.ts';
import { MACHINE } from '../../hosts/machine.ts';
import { metadataOf } from '../../hosts/region/settings.ts';
import { pathsIn } from '../records-tool/content.ts';
import type { PlaceSettings } from './places/port.ts';

export const NOT_CONFIGURED: Outcome<never> = refused(
  refusal('offsite-not-configured', 'fleet.toml has no [offsite], so backups stay on this machine.'),
);

/**
 * Whether a target's backups go to the bucket. A staging needs a backup schedule for that, and so does a service on an
 * agent's machine, whose owner may not have granted backups.
 */
export function isCovered(fleet: Fleet, target: string): boolean {
  const binding = fleet.bindings.get(target)?.binding;
  if (fleet.offsite?.exclude.includes(target) !== false || binding?.state === undefined) return false;
  if (backupOfServer(binding) === 'store' || binding.preview_of !== undefined) return false;
  const taker = snapshotTaker(fleet, target) ?? binding;
  // A Redis that is not backed up with an app has a schedule of its own.
  const isScheduled = taker.state?.backup_schedule !== undefined || backupOfServer(taker) === 'snapshot';
  return (machineOfFiles(binding) === MACHINE && !binding.staging_of) || isScheduled;
}

/** Whether the bucket is a folder on the disk that has a target's data. It still gets the backups. */
export function sharesDisk({ offsite, bindings }: Fleet, target: string, url = offsite?.bucket): boolean {
  const binding = bindings.get(target)?.binding;
  if (url === undefined || binding?.state === undefined || machineOfFiles(binding) !== MACHINE) return false;
  return isOnDiskOf(url, [binding.state.root]);
}

/** Whether a target has backups that survive the loss of its disk. */
export const isOffsite = (fleet: Fleet, target: string): boolean =>
  isCovered(fleet, target) && !sharesDisk(fleet, target);

/**
 * Whether restic reads a copy of a target's data, in place of its backup files. An agent gets no key of the bucket, so
 * the daemon uploads its files.
 */
export function isCopiedByRestic(fleet: Fleet, target: string): boolean {
  const binding = fleet.bindings.get(target)?.binding;
  if (fleet.offsite?.format !== 'restic' || binding === undefined) return false;
  return machineOfFiles(binding) === MACHINE && isCovered(fleet, target);
}

type PlaceAccess = Pick<OffsiteSettings, 'bucket' | 'caFile'> & Pick<PlaceSettings, 'credentials'>;

export const placeSettings = (
  machine: Parameters<typeof metadataOf>[0]['machine'],
  state: string,
  { bucket, credentials, caFile }: PlaceAccess,
): PlaceSettings => ({
  url: bucket,
  credentials,
  knownHosts: join(state, 'offsite-known-hosts'),
  ...(caFile === undefined ? {} : { caFile }),
  ...metadataOf({ machine }),
});

/** The binding's repository if it is a path on this machine, and so would be lost with the machine. */
export function localOrigin({ source: { origin, ref } }: Binding): { path: string; ref: string } | null {
  return origin.startsWith('/') ? { path: resolve(origin), ref } : null;
}

/** The commits of local origins are kept in the state directory, so the fleet's backup holds them. */
export const sourcesIn = (state: string): string => join(state, 'sources');
export const bundleOf = (state: string, target: string): string => join(sourcesIn(state), `${target}.bundle`);

/**
 * The file with the key of the target's newest upload. With it a test restore can decrypt that upload, whose content is
 * on this machine anyway, but no other. The name begins with a dot, so the fleet's backup leaves the file out.
 */
export const fileKeyPath = (state: string, target: string): string => join(state, `.offsite-key-${target}`);

/** Lists what a recovery would need that is not in the bucket, apart from installed programs. */
export function lacksOf(fleet: Fleet): string[] {
  return [...fleet.bindings].flatMap(([target, { binding }]) => {
    if ((binding.preview_of ?? binding.staging_of) !== undefined) return [];
    if (backupOfServer(binding) === 'store')
      return storesIn(fleet, target).length > 0 ? [] : [`the data of ${target}: no service has a store in it`];
    const isExcluded = fleet.offsite?.exclude.includes(target) === true;
    const why = isExcluded
      ? 'offsite.exclude names it'
      : `it runs on ${binding.node}, and its state.backup_schedule is off`;
    const files = pathsIn(binding).filter(
      ({ field, path }) => !/^source\.origin$|root$|^interpreter/.test(field) && !path.startsWith(`${fleet.root}/`),
    );
    return [
      ...(binding.state === undefined || isCovered(fleet, target) ? [] : [`the data of ${target}: ${why}`]),
      ...(sharesDisk(fleet, target)
        ? [`a copy of ${target} that survives its disk: this folder is on the same disk`]
        : []),
      ...(binding.prebuilt === undefined ? [] : [`the prebuilt artifacts of ${target}`]),
      ...files.map(({ field, path }) => `${path}, which ${target} names as ${field}`),
    ];
  });
}
