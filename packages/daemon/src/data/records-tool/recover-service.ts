// The steps of restoring one service that need the bucket. They run outside the daemon, which may be configured for
// another bucket, or for none.
import type { FoundService, MaintenanceOrders, TargetRecovery } from '@idunn/client';
import type { Fleet } from '@idunn/config';
import { discardFetched } from '@idunn/host';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { partsWithData } from '../../core/fleet/apps.ts';
import { openFleet } from '../../core/fleet/fleet-source.ts';
import { MACHINE } from '../../hosts/machine.ts';
import { fetchPlacesOf } from '../../projects/fetch-places.ts';
import { allOwnSources, ownFolders } from '../offsite/folders.ts';
import { intentFile, nameTaken, readIntent } from '../offsite/import-intent.ts';
import { backupsFor, fleetOf } from '../offsite/layout.ts';
import { appliesTo, chooseServiceSource, hostIn, markerChanges } from '../offsite/markers.ts';
import { backupToRestore } from '../offsite/possible-loss.ts';
import type { MaintenanceContext } from './context.ts';
import { recoveryOf, withBucket, without, workOf } from './recover.ts';

type Ask<Kind extends keyof MaintenanceOrders> = MaintenanceOrders[Kind]['ask'];
type Backups = FoundService['backups'];

export async function findService(
  context: MaintenanceContext,
  ask: Ask<'findService'>,
): Promise<Outcome<FoundService>> {
  const opened = await openFleet(context.directory, context.account);
  if (!opened.ok) return opened;
  const { fleet, targets } = opened.value.last;
  const { service } = ask;
  const folders = await ownFolders(fleet.directories.state, fleet.id);
  const isOnAgent = (fleet.bindings.get(service)?.binding.node ?? MACHINE) !== MACHINE;
  const intent = targets.includes(service) && !isOnAgent ? await readIntent(fleet.directories.state, service) : null;
  return withBucket(context, ask.bucket, async (bucket): Promise<Outcome<FoundService>> => {
    const [listed, marked] = await Promise.all([bucket.list(), bucket.markers()]);
    if (!listed.ok) return listed;
    if (!marked.ok) return marked;
    const stored = without(ask.skip, listed.value);
    const markers = marked.value.filter(({ target }) => target === service);
    const chosen = chooseServiceSource(stored, markers, { service, source: intent?.source ?? ask.source });

    if (targets.includes(service) && intent === null) {
      if (markers.some((marker) => appliesTo(marker, [folders.source]))) return nameTaken(service);
      const hasArrived = markers.some(({ to }) => to === folders.source);
      const isOurs = chosen.ok && fleetOf(chosen.value.source) === folders.fleet;
      if (!isOnAgent && !hasArrived && !isOurs) return chosen.ok ? nameTaken(service) : chosen;
      const fleetBackups = stored.filter(({ source }) => fleetOf(source) === folders.fleet);
      return ok({
        kind: 'own',
        source: folders.source,
        ...chooseBackups(fleet, service, backupsFor(fleetBackups, folders.source)),
      });
    }

    if (!chosen.ok) return chosen;
    const { source } = chosen.value;
    const laterDestinations = markers
      .filter((marker) => appliesTo(marker, [source]) && marker.to !== folders.source)
      .map(({ to }) => to);
    return ok({ kind: 'foreign', ...chosen.value, hosts: [source, ...laterDestinations].map(hostIn) });
  });
}

function chooseBackups(
  fleet: Fleet,
  service: string,
  stored: Backups,
): { backups: Backups; lacking: readonly string[] } {
  const appIfStateful = fleet.bindings.get(service)?.binding.state === undefined ? [] : [service];
  const holders = [...appIfStateful, ...partsWithData(fleet, service).map(({ target }) => target)];
  const backups = holders.flatMap((target) => backupToRestore(fleet, target, stored) ?? []);
  return { backups, lacking: holders.filter((target) => backups.every(({ subject }) => subject !== target)) };
}

export async function planService(
  context: MaintenanceContext,
  { targets, backups }: Ask<'planService'>,
): Promise<Outcome<readonly TargetRecovery[]>> {
  const opened = await openFleet(context.directory, context.account);
  if (!opened.ok) return opened;
  const recoveries = targets.map(({ target, served }) =>
    recoveryOf(target, opened.value.last, served === null ? {} : { [target]: served }, backups),
  );
  const lacking = recoveries.find(({ state, server, wasUp }) => wasUp && !server && state?.backup === null);
  if (lacking === undefined) return ok(recoveries);
  const remedy =
    `With a backup file, run idunn restore ${lacking.target} --from FILE here. ` +
    'To start without data, add --new-state to idunn up.';
  return refused(refusal('offsite-backup-missing', `The bucket holds no backup of ${lacking.target}.`, { remedy }));
}

export async function markRestored(
  context: MaintenanceContext,
  { bucket: namedBucket, source, isWholeFleet, targets }: Ask<'markRestored'>,
): Promise<Outcome<null>> {
  const opened = await openFleet(context.directory, context.account);
  if (!opened.ok) return opened;
  const { id, directories } = opened.value.last.fleet;
  const folders = await ownFolders(directories.state, id);
  const sources = await allOwnSources(directories.state, folders);
  const move = { from: isWholeFleet ? source : fleetOf(source), to: folders.source };
  return withBucket(context, namedBucket, async (bucket) => {
    const present = await bucket.markers();
    if (!present.ok) return present;
    const changes = targets.map((target) => markerChanges(present.value, { target, ...move }, sources));
    for (const marker of changes.flatMap(({ write }) => write)) {
      const written = await bucket.mark(marker);
      if (!written.ok) return written;
    }
    const removed = await bucket.unmark(changes.flatMap(({ remove }) => remove));
    return removed.ok ? ok(null) : removed;
  });
}

export async function endService(
  context: MaintenanceContext,
  { service, isDone }: Ask<'endService'>,
): Promise<Outcome<null>> {
  await removeTree(workOf(context, service));
  const opened = await openFleet(context.directory, context.account);
  if (!opened.ok) return opened;
  const fetched = fetchPlacesOf(opened.value.last.fleet).get(service);
  if (fetched !== undefined) await discardFetched(fetched);
  if (isDone) await removeTree(intentFile(opened.value.last.fleet.directories.state, service));
  return ok(null);
}
