import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { flipsOf, lastServed, onDuty, type TransactionRecord } from '@idunn/authority';
import type { FleetCheck } from '@idunn/client';
import { type AnyPlan, type Fleet, layersArtifact } from '@idunn/config';
import { copyStores } from '@idunn/host';
import {
  entriesBeyond,
  formatOf,
  type Outcome,
  ok,
  type RecordStore,
  returnToCopy,
  StoreFault,
  saveCopy,
  undoReturn,
} from '@idunn/kernel';
import { REGION_FORMAT } from '@idunn/region';
import { createSecretStore } from '@idunn/system';
import { RecordCache } from '../../apps/previews/record-cache.ts';
import { OBSERVER_TARGET, RECORDS } from '../../core/context.ts';
import { openFleet } from '../../core/fleet/fleet-source.ts';
import { listRecords, readRecord } from '../../core/records.ts';
import { MachineRecords } from '../../hosts/machines/records.ts';
import { FORWARDING_KIND, forwardingSchema, forwardingUses } from '../../hosts/move/forwarding-record.ts';
import { MoveRecords } from '../../hosts/move/move-records.ts';
import { checkSecrets } from '../../monitoring/notify/notifiers.ts';
import { canaryUses, projectUses, replicaUses } from '../../projects/newer-uses.ts';
import { openLastSeen } from '../offsite/last-seen.ts';
import { type MaintenanceContext, scratchIn, withCopy } from './context.ts';
import { loginUses, newerUses, splitUses } from './newer-uses.ts';

/** Reads the fleet as this version's daemon would. A migration is tried on a copy; nothing of the fleet changes. */
export async function checkFleet(context: MaintenanceContext): Promise<Outcome<FleetCheck>> {
  const opened = await openFleet(context.directory, context.account);
  if (!opened.ok) return opened;
  const { fleet, faults } = opened.value.last;
  // A daemon does not start with such a notifier.
  const notifiers = await checkSecrets(fleet.notify, context.user.uid);
  if (!notifiers.ok) return notifiers;
  const { state } = fleet.directories;
  const faulty = faults.map(({ file, line, message }) => ({ file, line, message }));
  const storeFormat = formatOf(join(state, RECORDS));
  const check = {
    faulty,
    storeFormat,
    unreadable: null,
    knowsRevocations: true,
    elsewhere: [],
    inRoots: [],
    inLayers: [],
    newerUses: [],
    projectUses: [],
    loginUses: [],
    regionFormat: REGION_FORMAT,
  } as const;
  if (storeFormat === null) return ok(check);
  const { markers = [] } = (await openLastSeen({ directories: { state }, fleet: opened.value })).read();
  const read = await readRecords(context, state, async (store) => ({
    ...(await targetsElsewhere(store, fleet)),
    inRoots: (await livePlans(store)).flatMap(({ target, roots }) => (roots === undefined ? [] : target)),
    inLayers: (await livePlans(store)).flatMap((plan) => (layersArtifact(plan) === undefined ? [] : plan.target)),
    newerUses: newerUses({
      fleet,
      markers,
      records: await listRecords(store, 'target', null),
      plans: await livePlans(store),
      agents: (await MachineRecords.open(store, () => 0)).entries().map(({ name }) => name),
      moves: (await MoveRecords.open(store)).all(),
    }),
    loginUses: loginUses(await livePlans(store)),
    projectUses: [
      ...(await projectUses(
        await livePlans(store),
        createSecretStore({ records: store, keyFile: join(state, 'secrets.key'), clock: context.clock }),
      )),
      ...replicaUses(fleet, await livePlans(store), await stoppedTargets(store)),
      ...(await canaryUses(fleet)),
      ...splitUses(await queuedTransactions(store)),
      ...forwardingUses(
        (await RecordCache.open(store, FORWARDING_KIND, forwardingSchema)).all(),
        context.clock.wallMs(),
      ),
    ],
  }));
  return read.ok ? ok({ ...check, ...read.value }) : read;
}

/** Gives `use` a copy of the records, because a daemon may hold the store. */
export async function readRecords<T>(
  context: MaintenanceContext,
  state: string,
  use: (store: RecordStore) => Promise<T>,
): Promise<Outcome<T | { readonly unreadable: string }>> {
  await using scratch = await scratchIn(state);
  const to = join(scratch.path, 'copy');
  const copied = await copyStores(context, {
    from: state,
    to,
    stores: [{ id: 'records', kind: 'sqlite', path: RECORDS }],
  });
  if (!copied.ok) return copied;
  const read = await withCopy(context, join(to, RECORDS), use).catch((error: unknown) => {
    // A full disk says nothing about the records.
    if (!(error instanceof StoreFault) || !/unreadable|version-unknown/.test(error.code)) throw error;
    return { unreadable: error.message.replaceAll(to, state) };
  });
  return ok(read);
}

async function targetsElsewhere(store: RecordStore, { clusters }: Fleet): Promise<Pick<FleetCheck, 'elsewhere'>> {
  const machines = await MachineRecords.open(store, () => 0);
  const targets = await listRecords(store, 'target', null);
  const isElsewhere = (machine: string): boolean => machines.entry(machine) !== null || clusters?.has(machine) === true;
  return { elsewhere: targets.flatMap(({ target, machine }) => (isElsewhere(machine) ? target : [])) };
}

const stoppedTargets = async (store: RecordStore): Promise<string[]> =>
  (await listRecords(store, 'target', null)).flatMap((one) =>
    onDuty(one) === null && one.queue.length === 0 ? one.target : [],
  );

async function queuedTransactions(store: RecordStore): Promise<TransactionRecord[]> {
  const ids = (await listRecords(store, 'target', null)).flatMap(({ queue }) => queue);
  const transactions = await Promise.all(ids.map((id) => readRecord(store, 'transaction', id)));
  return transactions.filter((transaction) => transaction !== null);
}

/** The plan that each service runs, or ran before it was taken down. */
export async function livePlans(store: RecordStore): Promise<AnyPlan[]> {
  const plans: AnyPlan[] = [];
  for (const target of await listRecords(store, 'target', null)) {
    const live = lastServed(target) ?? flipsOf(target)[0];
    const record = live === undefined ? null : await readRecord(store, 'plan', live.plan);
    if (record !== null) plans.push(record.plan);
  }
  return plans;
}

/** Works on the store, and on the copy of it that a build has left. */
const onCopy =
  <T>(act: (file: string, copy: string) => T) =>
  async ({ directory, account }: MaintenanceContext, { build }: { readonly build: string }): Promise<Outcome<T>> => {
    const opened = await openFleet(directory, account);
    if (!opened.ok) return opened;
    const file = join(opened.value.last.fleet.directories.state, RECORDS);
    return ok(act(file, `${file}.of-${build}`));
  };

export const saveRecords = onCopy((file, copy): null => {
  saveCopy(file, copy);
  return null;
});

export const returnRecords = onCopy(returnToCopy);

export const regainRecords = (context: MaintenanceContext, ask: { readonly build: string; readonly aside: string }) =>
  onCopy((file, copy): null => {
    undoReturn(file, copy, ask.aside);
    return null;
  })(context, ask);

/** History entries that do not count as lost: the steps of a command that has its own entry, and the upgrade. */
const NO_LOSS = /^(?:transaction|upgrade)\./;

export const recordedSince = onCopy((file, copy): readonly string[] | null => {
  if (!existsSync(copy)) return null;
  const lost = entriesBeyond(file, copy).filter((one) => one.subject !== OBSERVER_TARGET && !NO_LOSS.test(one.kind));
  return lost.map(({ subject, kind }) => `${subject} ${kind}`);
});
