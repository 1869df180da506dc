// What `[offsite]` covers. Nothing here loads the S3 client or age.

import { join, resolve } from 'node:path';
import { type Binding, type Fleet, machineOfFiles } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';
import { backupOfServer, snapshotTaker, storesIn } from '../../core/fleet/apps.ts';
import { MACHINE } from '../../hosts/machine.ts';
import { pathsIn } from '../records-tool/content.ts';

export const NOT_CONFIGURED: Outcome<never> = refused(
  refusal('offsite-not-configured', 'fleet.toml has no [offsite], so backups stay on this machine.'),
);

/**
 * Whether a target's backups go to the bucket. On an agent's machine the binding must ask for backups, because the
 * machine's owner may not have granted them. So must that of a staging.
 */
export function isCovered(fleet: Fleet, target: string): boolean {
  const binding = fleet.bindings.get(target)?.binding;
  if (fleet.offsite?.exclude.includes(target) !== false || binding?.state === undefined) return false;
  if (backupOfServer(binding) === 'store' || binding.preview_of !== undefined) return false;
  const taker = snapshotTaker(fleet, target) ?? binding;
  // A Redis that no app's backup takes along has a schedule of its own.
  const isScheduled = taker.state?.backup_schedule !== undefined || backupOfServer(taker) === 'snapshot';
  return (machineOfFiles(binding) === MACHINE && !binding.staging_of) || isScheduled;
}

/** A repository on this machine, which would be lost with it. */
export function localOrigin({ source: { origin, ref } }: Binding): { path: string; ref: string } | null {
  return origin.startsWith('/') ? { path: resolve(origin), ref } : null;
}

/** The commits of local origins are kept in the state directory, so the fleet's backup holds them. */
export const sourcesIn = (state: string): string => join(state, 'sources');
export const bundleOf = (state: string, target: string): string => join(sourcesIn(state), `${target}.bundle`);

/**
 * Holds the key of one object: the target's newest upload, whose content is on this machine anyway. So a test restore
 * can decrypt that copy, and the daemon still opens no other. A fleet's backup leaves out names that begin with a dot.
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
      : `it runs on ${binding.node}, and has no state.backup_schedule`;
    const files = pathsIn(binding).filter(
      ({ field, path }) => !/^source\.origin$|root$|^interpreter/.test(field) && !path.startsWith(`${fleet.root}/`),
    );
    return [
      ...(binding.state === undefined || isCovered(fleet, target) ? [] : [`the data of ${target}: ${why}`]),
      ...(binding.prebuilt === undefined ? [] : [`the prebuilt artifacts of ${target}`]),
      ...files.map(({ field, path }) => `${path}, which ${target} names as ${field}`),
    ];
  });
}
