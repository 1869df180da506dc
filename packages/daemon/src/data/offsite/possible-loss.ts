// What a restore from the bucket would bring back, and so what the loss of a machine would cost.
import type { PossibleLoss, StoredBackup } from '@idunn/client';
import type { Fleet } from '@idunn/config';
import { backupOfServer, snapshotTaker, storesIn } from '../../core/fleet/apps.ts';
import type { SeenInBucket } from './last-seen.ts';
import { isOfFleet, madeAt } from './layout.ts';
import { isCovered, sharesDisk } from './settings.ts';

/**
 * Chooses the backup that a restore would use. `backups` are sorted newest first. For a database server it returns
 * `null`, because the server's data is in the backups of its apps.
 */
export function backupToRestore(fleet: Fleet, target: string, backups: readonly StoredBackup[]): StoredBackup | null {
  const isStore = backupOfServer(fleet.bindings.get(target)?.binding) === 'store' && storesIn(fleet, target).length > 0;
  const ofTarget = isStore ? [] : backups.filter(({ subject }) => subject === target);
  // Prefer a queue's backup that is not newer than its app's. A newer one lacks jobs that have run since, and the app's
  // older data lacks their results.
  const app = snapshotTaker(fleet, target)?.target;
  const ofApp = backups.find(({ subject }) => subject === app);
  return ofTarget.find(({ takenAt }) => ofApp === undefined || takenAt <= ofApp.takenAt) ?? ofTarget.at(-1) ?? null;
}

/** The services whose backups together hold the data of this one and of its parts. */
function dataHolders(fleet: Fleet, target: string): string[] {
  const binding = fleet.bindings.get(target)?.binding;
  const stateful = [binding ?? [], fleet.parts?.get(target) ?? []].flat().filter(({ state }) => state !== undefined);
  return stateful.flatMap((one) => {
    const apps = backupOfServer(one) === 'store' ? storesIn(fleet, one.target) : [];
    return apps.length > 0 ? apps : one.target;
  });
}

const everything = (reason: string): PossibleLoss => ({ kind: 'everything', since: null, reason });

/**
 * Says which writes would be lost with the machine. `uploaded` is absent if the bucket has never answered. A backup's
 * time is when its copy began, so it holds every earlier write. Returns `undefined` for a service without data, and
 * for a preview.
 */
export function possibleLoss(
  fleet: Fleet,
  target: string,
  uploaded: readonly StoredBackup[] | undefined,
  unchangedFleet?: SeenInBucket['unchangedFleet'],
): PossibleLoss | undefined {
  const binding = fleet.bindings.get(target)?.binding;
  const holders = dataHolders(fleet, target);
  if (holders.length === 0 || binding?.preview_of !== undefined) return undefined;
  if (fleet.offsite === undefined) return everything('no off-site backups; run idunn offsite init URL');
  if (holders.some((holder) => sharesDisk(fleet, holder)))
    return everything(`${fleet.offsite.bucket} is on the same disk as the data; run idunn offsite init URL`);
  if (uploaded === undefined) return { kind: 'unknown', since: null, reason: 'the bucket has not answered yet' };

  const times: string[] = [];
  for (const holder of holders) {
    const backup = backupToRestore(fleet, holder, uploaded);
    const next = isCovered(fleet, holder) ? 'run idunn offsite backup' : 'idunn offsite list says why';
    if (backup === null) return everything(`the bucket has no backup of ${holder}; ${next}`);
    times.push(madeAt(backup));
  }

  // The data is of no use without the secrets and commits that go with it.
  const ofFleet = uploaded.find(isOfFleet);
  if (ofFleet === undefined) return everything('the bucket lacks its settings and secrets; run idunn offsite backup');
  const fleetAt = unchangedFleet?.name === ofFleet.name ? unchangedFleet.at : madeAt(ofFleet);
  const since = times.reduce((oldest, time) => (time < oldest ? time : oldest), fleetAt);
  return { kind: 'since', since, reason: null };
}
