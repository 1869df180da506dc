import { join } from 'node:path';
import { deleteRecords, type RemovalPort, recordsOf, stopFile } from '@idunn/authority';
import { gitCachesOf, grantFile, removeActivations } from '@idunn/drivers';
import { ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { hasDynamicUser, removeBuilds } from '@idunn/release';
import { removeCertificates } from '../certificates/removal.ts';
import { DAEMON_KINDS, type DaemonContext } from '../context.ts';
import type { Drivers } from '../drivers.ts';
import { asRefused } from '../machines/refusals.ts';
import { listRecords } from '../records.ts';
import { recordedPlan, recordedState } from './records.ts';
import { diskOf, type StateDrivers, whyNotDeletable } from './state.ts';

interface RemovalDrivers extends StateDrivers {
  readonly packages: { readonly store: Pick<Drivers['packages']['store'], 'goneElsewhere'> };
  readonly workload: Pick<Drivers['workload'], 'retire' | 'clearManagers' | 'releaseUsers'>;
  readonly acme: Pick<Drivers['acme'], 'names' | 'remove'>;
  readonly hosts?: Drivers['hosts'];
  readonly routeFiles?: Drivers['routeFiles'];
  readonly routeSettings?: Pick<Drivers['routeSettings'], 'forget'>;
  readonly runner: Pick<Drivers['runner'], 'endAll'>;
  readonly subjects?: Pick<Drivers['subjects'], 'forget'>;
}

/** Deletes what any machine keeps of a target. What throws is shown to the operator, and is tried again. */
export function createRemoval(context: DaemonContext, drivers: RemovalDrivers): RemovalPort {
  const { store, directories, keyring } = context;
  return {
    async removeState(target) {
      const kept = await recordedState(store, target);
      const disk = kept === null ? null : diskOf(drivers, target, kept.machine);
      if (kept === null || disk === null) return ok('erased');
      // The command was checked when it was taken. Whoever has claimed the state since then keeps it (I1).
      const why = await whyNotDeletable(context, drivers, target, kept);
      if (why?.code === 'claim-unreadable') throw new Error(why.reason);
      await disk.close(kept.state);
      if (why === null) await disk.erase(kept.state);
      else context.log.warn({ part: 'removal', refusal: why }, `the state of ${target} is kept`);
      return ok('erased');
    },
    async removeFiles(target, by) {
      const launched = (await listRecords(store, 'activation', target)).map(({ activation }) => activation);
      const kept = await recordedState(store, target);
      if (kept !== null) await diskOf(drivers, target, kept.machine)?.close(kept.state);
      await removeElsewhere(context, drivers, target, launched);
      await removeActivations(drivers.workload, directories.runtime, target, launched);
      const cleared = await drivers.workload.clearManagers(target);
      if (!cleared.ok) throw new Error(cleared.refusal.reason);
      const launches = (await listRecords(store, 'plan', target)).flatMap(({ plan }) => plan.launch ?? []);
      const dynamic = launches.find(hasDynamicUser);
      if (dynamic !== undefined) await drivers.workload.releaseUsers(target, dynamic);
      await removeBuildsOf(context, drivers, target);
      const stops = [stopFile(directories.state, 'freeze', target), stopFile(directories.state, 'hold', target)];
      const caches = await gitCachesOf(join(directories.cache, 'git'), target);
      for (const path of [join(directories.logs, target), ...stops, ...caches]) await removeTree(path);
      drivers.subjects?.forget(target);
      for (const path of drivers.routeFiles?.accessFiles(target) ?? []) await removeTree(path);
      await drivers.routeSettings?.forget(target);
      await removeCertificates(store, drivers.acme, target);
      await removeTree(join(directories.state, 'pushes', target));
      await removeTree(grantFile(join(directories.state, 'migrations'), target));
      await keyring.remove(target);
      await context.secrets.removeAll(target, by);
      for (const kind of DAEMON_KINDS) {
        const keys = (await recordsOf(store, kind, target)).map(({ key }) => key);
        await deleteRecords(store, keys);
      }
      return ok('erased');
    },
  };
}

/** The machine where it ran last must answer. An earlier one is cleared if it does. */
async function removeElsewhere(
  context: DaemonContext,
  drivers: RemovalDrivers,
  target: string,
  activations: readonly string[],
) {
  const { store, machines, log } = context;
  if (machines.visitedBy(target).length === 0) return;
  const { inputs, recorded } = await buildsOf(context, target);
  const last = (await recordedPlan(store, target))?.machine;
  for (const name of machines.visitedBy(target)) {
    const remote = drivers.agents.at(name);
    if (remote === null || remote.link.standing().kind === 'removed') continue;
    const removing = remote.upkeep.removeFiles(target, { activations, releases: [...recorded], inputs });
    const removed = await (name === last ? removing : removing.catch(asRefused));
    if (removed.ok) continue;
    if (name === last) throw new Error(`${removed.refusal.reason} ${removed.refusal.remedy}`);
    log.warn({ part: 'removal', refusal: removed.refusal }, `the files of ${target} on ${name} are kept`);
  }
  for (const release of recorded) await drivers.packages.store.goneElsewhere(release);
  await machines.forget(target);
}

async function buildsOf({ store }: DaemonContext, target: string) {
  const plans = await listRecords(store, 'plan', null);
  const inputsOf = (isOwn: boolean) =>
    plans.flatMap(({ plan }) => ((plan.target === target) === isOwn ? plan.inputs.map(({ sha256 }) => sha256) : []));
  const shared = new Set(inputsOf(false));
  const inputs = inputsOf(true).filter((input) => !shared.has(input));
  const recorded = new Set((await listRecords(store, 'incarnation', target)).map(({ release }) => release.release));
  return { inputs, recorded };
}

export async function removeBuildsOf(
  context: DaemonContext,
  { runner, hosts }: RemovalDrivers,
  target: string,
): Promise<void> {
  const { directories, authority, machine } = context;
  const { inputs, recorded } = await buildsOf(context, target);
  const { keyId } = authority.record;
  await removeBuilds({ target, directories, recorded, keyId, inputs, runner, clock: machine.clock });
  await hosts?.local.drivers.linux.containers.collectImages();
}
