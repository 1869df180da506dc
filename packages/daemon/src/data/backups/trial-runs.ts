// Runs one test restore of a backup, or opens a backup. It chooses the file, the release and the machine.
import { basename } from 'node:path';
import { type Deployable, type EngineApi, lastServed, onDuty } from '@idunn/authority';
import type { BackupTrial, OpenedBackup } from '@idunn/client';
import { codeVersionOf, codeVersionOfPlan, type Plan, withRehearsalTime } from '@idunn/config';
import type { BackupFindings, BackupTrialRequest } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { readRecord, readServicePlan } from '../../core/records.ts';
import { asRefused, whyMachineRefuses } from '../../hosts/machines/refusals.ts';
import { tooOldFor } from '../../hosts/machines/too-old.ts';
import { isCopiedByRestic, isCovered } from '../offsite/settings.ts';
import type { TryOffsiteCopy } from '../offsite/wiring.ts';
import { type BackupKeeper, IDUNN } from './manager.ts';
import type { TrialOrder } from './trials.ts';

export interface TrialContext {
  readonly context: DaemonContext;
  readonly hosts: Drivers['hosts'];
  readonly keeper: BackupKeeper;
  readonly tryCopy: TryOffsiteCopy;
  readonly permit: EngineApi['releases']['permit'];
}

/**
 * Runs a test restore with the live release, which a real restore would start. If that release does not run on the
 * data, the test is repeated with the release that the backup names.
 */
export async function runTrial(
  deps: TrialContext,
  order: TrialOrder,
  signal: AbortSignal,
): Promise<Outcome<BackupTrial>> {
  const { context, keeper } = deps;
  const { target, by } = order;
  const chosen = await chooseBackup(deps, order, signal);
  if (!chosen.ok) return chosen;
  const { file, plan } = chosen.value;
  const backups = await keeper.backupsOf(target);
  if (!backups.ok) return backups;
  const host = backups.value;
  const record = await readRecord(context.store, 'target', target);

  async function tryWith(testPlan: Plan, deployed: Deployable | null): Promise<Outcome<BackupFindings>> {
    // A revoked build must not run (I13).
    const release = deployed !== null && deps.permit(deployed.build).ok && { release: deployed.release };
    const live = record && onDuty(record);
    const asLive = live ? await context.secrets.previous.planFor(testPlan, live.document.activation) : testPlan;
    const request = { file, plan: withRehearsalTime(asLive, record?.explicitWaits), ...release };
    const tooOld = tooOldFor(testPlan.machine, 'a test restore');
    return host.tryOut?.(request, signal).catch(asRefused) ?? refused(tooOld);
  }

  const first = await tryWith(plan, record && lastServed(record));
  if (!first.ok) return first;
  let [findings, commit] = [first.value, codeVersionOfPlan(plan)];
  const named = record?.admissions?.find(
    (one) => codeVersionOf(one) === findings.revision && findings.revision !== commit,
  );
  const older = findings.isUnfit && named && (await readServicePlan(context.store, named.plan));
  if (named && older && older.state && (await deps.hosts.on(plan.machine).release.installed(named.release)).ok) {
    const second = await tryWith(older, named);
    const needed = named.revision === plan.source.commit ? 'images' : 'commit';
    const note = `The live release does not run on this data. A restore needs the backup’s own ${needed} too.`;
    if (second.ok)
      [findings, commit] = [{ ...second.value, notes: [note, ...second.value.notes] }, codeVersionOf(named)];
  }

  const { isUnfit: _, revision: __, lacksRoom, ...result } = findings;
  const hasOffsite = order.file === undefined && isCovered(context.fleet.last.fleet, target);
  const read = () => host.read(target, file);
  // restic's snapshot is a copy of its own, and reading it back needs no room.
  const isOnlyTest = lacksRoom === true && isCopiedByRestic(context.fleet.last.fleet, target);
  const offsite =
    hasOffsite && (result.outcome === 'verified' || result.outcome === 'loaded' || isOnlyTest)
      ? await deps.tryCopy({ target, name: basename(file), read }, signal)
      : null;

  const triedAt = new Date(context.machine.clock.wallMs()).toISOString();
  const trial = { target, file, triedAt, commit, ...result, notes: [...result.notes], ...(offsite && { offsite }) };
  const { outcome, reason } = trial;
  const body = { file, outcome, ...(reason !== null && { because: reason }), ...(offsite && { offsite }) };
  if (!signal.aborted) await keeper.record(by, 'backup-trial.ended', target, body);
  return ok({ schema: 'idunn.backup-trial/v1', ...trial });
}

/** Loads a backup, and keeps it until `use` has ended. */
export async function runOpening(
  deps: TrialContext,
  order: TrialOrder,
  signal: AbortSignal,
  use: (opened: OpenedBackup, signal: AbortSignal) => Promise<void>,
): Promise<Outcome<unknown>> {
  const { target, by } = order;
  const chosen = await chooseBackup(deps, order, signal);
  if (!chosen.ok) return chosen;
  const { file, plan } = chosen.value;
  const barred = whyMachineRefuses(deps.context, { target, machine: plan.machine }, 'backup --open');
  if (barred !== null) return refused(barred);
  const { openBackup } = deps.hosts.local;
  if (openBackup === undefined) throw new TypeError('a daemon runs on Linux');
  return openBackup(chosen.value, signal, async ({ notes, ...copy }, ending) => {
    await deps.keeper.record(by, 'backup.opened', target, { file });
    await use({ schema: 'idunn.opened-backup/v1', target, file, ...copy, notes: [...notes] }, ending);
  });
}

async function chooseBackup(
  { context, keeper }: TrialContext,
  { target, file, by }: TrialOrder,
  signal: AbortSignal,
): Promise<Outcome<BackupTrialRequest>> {
  const plan = await keeper.planOf(target, signal);
  if (!plan.ok) return plan;
  if (file !== undefined) return ok({ plan: plan.value, file });

  const listed = await keeper.listTaken(target, keeper.settingsOf(target));
  if (!listed.ok) return listed;
  // Skip the backups of what a restore replaced, because that data may be broken. Idunn's own test restores take only
  // scheduled and manual backups, the kinds that go off-site.
  const kinds = ['scheduled', 'manual', ...(by === IDUNN ? [] : ['migration', 'deployment'])];
  const { backups, unreadable, directory } = listed.value;
  const readable = backups.find(
    ({ manifest }) => manifest.fleet === context.fleet.last.fleet.id && kinds.includes(manifest.kind),
  );
  // Include the unreadable files, so that a damaged newest backup is noticed. File names sort by time.
  const damaged = unreadable.filter((one) => /_\d{4}-[^/]*_(?:scheduled|manual)\.tar\.gz$/.test(one.file));
  const newest = [...(readable ? [readable] : []), ...damaged]
    .map((one) => one.file)
    .toSorted()
    .at(-1);
  if (newest !== undefined) return ok({ plan: plan.value, file: newest });
  const remedy = `Take one with idunn backup ${target}, or name a file.`;
  return refused(refusal('backup-unreadable', `${target} has no backup in ${directory}.`, { remedy }));
}
