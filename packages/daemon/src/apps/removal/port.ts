import { askedEntry, deleteRecords, type RemovalPort, type Requester, recordsOf, stopFile } from '@idunn/authority';
import { hasDynamicUser, podContractOf } from '@idunn/config';
import type { TargetFiles } from '@idunn/host';
import { type Outcome, ok, StoreFault } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { SECRET_KINDS } from '@idunn/system';
import type { PeopleStore } from '../../access/page/people.ts';
import { TENANT_LEFT } from '../../access/tenants/hand-over.ts';
import { DAEMON_KINDS, type DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { listRecords } from '../../core/records.ts';
import { asRefused } from '../../hosts/machines/refusals.ts';
import { removeCertificates } from '../certificates/removal.ts';
import { deletablePart, recordedPlan, recordedState } from './records.ts';
import { secretsToKeep } from './secrets.ts';
import { hostUnlessRemoved, lacksServerUrl, type StateDrivers, stateToLock, whyNotDeletable } from './state.ts';

interface RemovalDrivers extends StateDrivers {
  readonly packages: { readonly store: Pick<Drivers['packages']['store'], 'goneElsewhere'> };
  readonly routeSettings?: Pick<Drivers['routeSettings'], 'forget'>;
  readonly deploymentLogs?: Pick<Drivers['deploymentLogs'], 'remove'>;
  readonly usage?: Pick<Drivers['usage'], 'remove'>;
  readonly subjects?: Pick<Drivers['subjects'], 'forget'>;
  readonly moves?: Pick<Drivers['moves'], 'forwardings'>;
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
      const recorded = deletablePart(
        await recordedState(store, target),
        drivers.isRestoredElsewhere?.(target) === true,
      );
      const host = recorded === null ? null : hostUnlessRemoved(drivers, recorded.machine);
      if (recorded === null || host === null) return ok('erased');
      // The secrets are deleted only after the database. So if the URL is gone, this is a repeat after a crash.
      if (await lacksServerUrl(context, recorded)) return ok('erased');
      // Check again, because another owner may have claimed the state since the command was accepted (I1).
      const obstacle = await whyNotDeletable(context, drivers, target, recorded);
      if (obstacle?.code === 'claim-unreadable') throw new Error(obstacle.reason);
      await host.upkeep.closeState(target, recorded.state);
      if (obstacle === null) throwIfRefused(await host.upkeep.removeState(target, recorded.state));
      else context.log.warn({ part: 'removal', refusal: obstacle }, `the state of ${target} is kept`);
      return ok('erased');
    },
    async removeFiles(target, by) {
      const recorded = await recordedState(store, target);
      if (recorded !== null)
        await hostUnlessRemoved(drivers, recorded.machine)?.upkeep.closeState(target, recorded.state);
      await recordTenant(context, target, by);
      await removeOnHosts(context, drivers, target);
      for (const kind of ['freeze', 'hold'] as const) await removeTree(stopFile(directories.state, kind, target));
      drivers.subjects?.forget(target);
      await drivers.deploymentLogs?.remove(target);
      await drivers.usage?.remove(target);
      await drivers.moves?.forwardings.update(target, () => undefined);
      await drivers.routeSettings?.forget(target);
      await drivers.people?.().forgetService(target, by);
      await context.secrets.removeAll(target, by, await secretsToKeep(context, target));
      for (const kind of DAEMON_KINDS.filter((candidate) => !SECRET_KINDS.includes(candidate))) {
        const keys = (await recordsOf(store, kind, target)).map(({ key }) => key);
        await deleteRecords(store, keys);
      }
      return ok('erased');
    },
  };
}

/** The plans go with the removal, and only they tell whose data it leaves. */
async function recordTenant({ store, machine }: DaemonContext, target: string, by: Requester): Promise<void> {
  const name = (await recordedPlan(store, target))?.tenant;
  if (name === undefined) return;
  const entry = askedEntry(by, { kind: TENANT_LEFT, subject: target, atMs: machine.clock.wallMs(), body: { name } });
  const { kind } = await store.commit({ mutations: [], history: [entry] });
  if (kind !== 'committed') throw new StoreFault('store-write-failed', kind);
}

/**
 * Deletes the target's files on every machine that it used. This must succeed on the daemon's machine and where the
 * target ran last. On any other machine, a failure is only logged.
 */
async function removeOnHosts(context: DaemonContext, drivers: RemovalDrivers, target: string): Promise<void> {
  const { store, machine, machines, log } = context;
  const activations = (await listRecords(store, 'activation', target)).map(({ activation }) => activation);
  const builds = await buildsOf(context, target);
  const plans = (await listRecords(store, 'plan', target)).map(({ plan }) => plan);
  const lastMachine = (await recordedPlan(store, target))?.machine;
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
    const state = name === lastMachine ? await stateToLock(context, host, target, isRestored) : null;
    const files = { activations, ...(state && { state }), ...builds, ...(withDynamicUsers && { withDynamicUsers }) };
    // What a router keeps from a move lapses by itself, so a silent machine is no obstacle.
    for (const part of ['outgoing', 'incoming'] as const) await host.forwarding?.end(target, part).catch(asRefused);
    const removing = removeCertificates(store, host.certificates, target, name).then(() =>
      host.upkeep.removeFiles(target, files),
    );
    if (name === lastMachine || name === machine.name) throwIfRefused(await removing);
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
