import { deleteRecords, type RemovalPort, recordsOf, stopFile } from '@idunn/authority';
import { hasDynamicUser, podContractOf } from '@idunn/config';
import type { TargetFiles } from '@idunn/host';
import { type Outcome, ok } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { SECRET_KINDS } from '@idunn/system';
import type { PeopleStore } from '../../access/page/people.ts';
import { DAEMON_KINDS, type DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { listRecords } from '../../core/records.ts';
import { asRefused } from '../../hosts/machines/refusals.ts';
import { removeCertificates } from '../certificates/removal.ts';
import { secretsOfData } from '../project-binding/template.ts';
import { deletablePart, recordedPlan, recordedState } from './records.ts';
import { hostUnlessRemoved, lacksServerUrl, type StateDrivers, stateToLock, whyNotDeletable } from './state.ts';

interface RemovalDrivers extends StateDrivers {
  readonly packages: { readonly store: Pick<Drivers['packages']['store'], 'goneElsewhere'> };
  readonly routeSettings?: Pick<Drivers['routeSettings'], 'forget'>;
  readonly deploymentLogs?: Pick<Drivers['deploymentLogs'], 'remove'>;
  readonly usage?: Pick<Drivers['usage'], 'remove'>;
  readonly subjects?: Pick<Drivers['subjects'], 'forget'>;
  readonly isRestoredElsewhere?: (target: string) => boolean;
  readonly people?: () => Pick<PeopleStore, 'forgetService'>;
}

function throwIfRefused(outcome: Outcome<unknown>): void {
  if (!outcome.ok) throw new Error(`${outcome.refusal.reason} ${outcome.refusal.remedy}`);
}

/** Deletes what any machine keeps of a target. The engine shows an exception to the operator, and tries again. */
export function createRemoval(context: DaemonContext, drivers: RemovalDrivers): RemovalPort {
  const { store, directories } = context;
  return {
    async removeState(target) {
      const kept = deletablePart(await recordedState(store, target), drivers.isRestoredElsewhere?.(target) === true);
      const host = kept === null ? null : hostUnlessRemoved(drivers, kept.machine);
      if (kept === null || host === null) return ok('erased');
      // A repeat after a crash: the stored secrets are deleted only after the database.
      if (await lacksServerUrl(context, kept)) return ok('erased');
      // Check again, because another owner may have claimed the state since the command was accepted (I1).
      const why = await whyNotDeletable(context, drivers, target, kept);
      if (why?.code === 'claim-unreadable') throw new Error(why.reason);
      await host.upkeep.closeState(target, kept.state);
      if (why === null) throwIfRefused(await host.upkeep.removeState(target, kept.state));
      else context.log.warn({ part: 'removal', refusal: why }, `the state of ${target} is kept`);
      return ok('erased');
    },
    async removeFiles(target, by) {
      const kept = await recordedState(store, target);
      if (kept !== null) await hostUnlessRemoved(drivers, kept.machine)?.upkeep.closeState(target, kept.state);
      await removeOnHosts(context, drivers, target);
      for (const kind of ['freeze', 'hold'] as const) await removeTree(stopFile(directories.state, kind, target));
      drivers.subjects?.forget(target);
      await drivers.deploymentLogs?.remove(target);
      await drivers.usage?.remove(target);
      await drivers.routeSettings?.forget(target);
      await drivers.people?.().forgetService(target, by);
      await context.secrets.removeAll(target, by, await secretsOfData(context, target));
      for (const kind of DAEMON_KINDS.filter((one) => !SECRET_KINDS.includes(one))) {
        const keys = (await recordsOf(store, kind, target)).map(({ key }) => key);
        await deleteRecords(store, keys);
      }
      return ok('erased');
    },
  };
}

/** The daemon's machine and the one where the target ran last must answer. An earlier one is cleared if it does. */
async function removeOnHosts(context: DaemonContext, drivers: RemovalDrivers, target: string): Promise<void> {
  const { store, machine, machines, log } = context;
  const activations = (await listRecords(store, 'activation', target)).map(({ activation }) => activation);
  const builds = await buildsOf(context, target);
  const plans = (await listRecords(store, 'plan', target)).map(({ plan }) => plan);
  const last = (await recordedPlan(store, target))?.machine;
  const isRestored = drivers.isRestoredElsewhere?.(target) === true;
  const visited = machines.visitedBy(target);
  const clusters = plans.flatMap((plan) => (podContractOf(plan.launch) === null ? [] : plan.machine));
  for (const name of new Set([...visited, ...clusters, machine.name])) {
    const host = hostUnlessRemoved(drivers, name);
    if (host === null) continue;
    const launches = plans.flatMap((plan) =>
      (machines.entry(plan.machine)?.name ?? machine.name) === name ? (plan.launch ?? []) : [],
    );
    const withDynamicUsers = launches.find(hasDynamicUser);
    const state = name === last ? await stateToLock(context, host, target, isRestored) : null;
    const files = { activations, ...(state && { state }), ...builds, ...(withDynamicUsers && { withDynamicUsers }) };
    const removing = removeCertificates(store, host.certificates, target, name).then(() =>
      host.upkeep.removeFiles(target, files),
    );
    if (name === last || name === machine.name) throwIfRefused(await removing);
    else {
      const removed = await removing.catch(asRefused);
      if (!removed.ok)
        log.warn({ part: 'removal', refusal: removed.refusal }, `the files of ${target} on ${name} are kept`);
    }
  }
  if (visited.length > 0) for (const release of builds.releases) await drivers.packages.store.goneElsewhere(release);
  await machines.forget(target);
}

/** The target's releases, and the pinned inputs that no other target uses. */
export async function buildsOf(
  { store }: DaemonContext,
  target: string,
): Promise<Pick<TargetFiles, 'releases' | 'inputs'>> {
  const plans = await listRecords(store, 'plan', null);
  const inputsOf = (isOwn: boolean) =>
    plans.flatMap(({ plan }) => ((plan.target === target) === isOwn ? plan.inputs.map(({ sha256 }) => sha256) : []));
  const shared = new Set(inputsOf(false));
  const releases = new Set((await listRecords(store, 'incarnation', target)).map(({ release }) => release.release));
  return { inputs: inputsOf(true).filter((input) => !shared.has(input)), releases: [...releases] };
}
