// Upgrades the files of a data directory on which no container runs: a rehearsal's copy, or the live one.
import { dirname, join } from 'node:path';
import { freeBytesAtSync, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { orThrow } from '../data/base-backup.ts';
import { SPARE_BYTES } from '../data/room.ts';
import type { RunnableProject } from '../ports.ts';
import { prepareMounts } from '../run/mounts.ts';
import { prepareProject } from '../run/prepare.ts';
import { readLedger, updateLedger } from '../run/stored.ts';
import { clearCopy, type IsolatedCopy, onCopy } from '../trial/copy.ts';
import { yieldCopy } from '../trial/start.ts';
import { isLargerThan } from '../trial/written.ts';
import { seedVolumes } from '../watch/seed.ts';
import { dumpCluster, loadCluster, reindexCluster } from './cluster.ts';
import { programsOf, standingAlone, startIdle } from './containers.ts';
import { clearCluster } from './files.ts';
import { describeUpgrade, type PostgresUpgrade } from './judge.ts';
import { recordImages } from './locate.ts';

const QUOTED_LINES = 5;

export interface UpgradeOrders {
  /** `old` and `next` are both prepared for the placement whose data is upgraded. New indexes need no `old`. */
  readonly old: RunnableProject | null;
  readonly next: RunnableProject;
  readonly upgrades: readonly PostgresUpgrade[];
}

/** Upgrades the data in place. After a failure, the data is unusable. The dump is deleted either way. */
export function upgradeData(
  context: ComposeContext,
  orders: UpgradeOrders,
  signal: AbortSignal,
): Promise<Outcome<'upgraded'>> {
  const { old, next, upgrades } = orders;
  return onCopy(context, { ...next.placement, kind: 'upgrade' }, async (copy): Promise<Outcome<'upgraded'>> => {
    yieldCopy(copy);
    for (const upgrade of upgrades) {
      try {
        const { service, libraries } = upgrade;
        if (libraries === undefined) await upgradeServer(copy, orders, upgrade, signal);
        else {
          await updateLedger(next.placement, (ledger) => ({ ...ledger, upgrading: service }));
          await reindexServer(copy, next, { ...upgrade, libraries }, signal);
        }
        orThrow(await recordImages(context, next, [service]));
        await updateLedger(next.placement, (ledger) => ({ ...ledger, upgrading: undefined }));
      } catch (error) {
        const lines = next.redact(old?.redact(messageOf(error)) ?? messageOf(error)).split('\n');
        const where = next.placement.isCopy ? ' on a copy' : '';
        const because = lines.slice(-QUOTED_LINES).join('\n');
        const reason = `The upgrade of ${describeUpgrade(upgrade)} failed${where}: ${because}`;
        const duplicates = upgrade.libraries ? 'A unique index needs a table without duplicates. ' : '';
        const remedy =
          `${duplicates}The new image needs every extension and locale of the old one. ` +
          'To drop what stands in the way, or to ' +
          `reset a setting, use idunn postgres shell ${next.target} --with-lease. Then try again.`;
        return refused(refusal('migration-failed', reason, { remedy }));
      }
    }
    return ok('upgraded');
  });
}

async function upgradeServer(
  copy: IsolatedCopy,
  orders: UpgradeOrders,
  { service, from, to }: PostgresUpgrade,
  signal: AbortSignal,
): Promise<void> {
  if (orders.old === null) throw new Error('the old version is not known any more');
  const { data } = copy.placement;
  const scratch = dirname(copy.standIns);
  const file = join(scratch, 'dump.sql');
  if (await isLargerThan(join(data, from.directory), freeBytesAtSync(scratch) - SPARE_BYTES))
    throw new Error(`the dump needs as much free space in ${scratch} as the database takes`);

  const old = await withMounts(copy, orders.old, signal);
  const client = { ...programsOf(orders.next, service), network_mode: 'service:server' };
  const before = await startIdle(copy, old, { server: standingAlone(old, service), client }, signal);
  const dumped = await dumpCluster({ server: before('server'), options: from.options ?? [], file }, before('client'));
  // C1: the old server is gone before the new one gets the volume.
  orThrow(await clearCopy(copy));

  const next = await withMounts(copy, orders.next, signal);
  await updateLedger(orders.next.placement, (ledger) => ({ ...ledger, upgrading: service }));
  await clearCluster(data, from.directory, to.directory);
  const after = await startIdle(copy, next, { server: standingAlone(next, service) }, signal);
  await loadCluster({ server: after('server'), options: to.options ?? [], file }, dumped);
  orThrow(await clearCopy(copy));
}

export async function reindexServer(
  copy: IsolatedCopy,
  release: RunnableProject,
  { service, to, libraries }: Required<PostgresUpgrade>,
  signal: AbortSignal,
): Promise<void> {
  const next = await withMounts(copy, release, signal);
  const inside = await startIdle(copy, next, { server: standingAlone(next, service) }, signal);
  await reindexCluster({ server: inside('server'), options: to.options ?? [] }, libraries);
  orThrow(await clearCopy(copy));
}

/** Prepares a release under the upgrade's names, and its mounted files as its own start would. */
async function withMounts(
  { context, placement }: IsolatedCopy,
  release: RunnableProject,
  signal: AbortSignal,
): Promise<RunnableProject> {
  const project = orThrow(await prepareProject(context, release, placement, signal));
  await seedVolumes(context, release, (await readLedger(placement)).volumes, signal);
  // Keep the release's own `isCopy`, so that writes into the live data are made durable.
  orThrow(await prepareMounts(context, { ...project, placement: { ...placement, isCopy: release.placement.isCopy } }));
  return project;
}
