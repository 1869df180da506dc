// The daemon's part of `idunn adopt`: it rehearses the adoption of a systemd unit, and backs up the unit's data.

import { join } from 'node:path';
import type { Requester } from '@idunn/authority';
import type { AdoptedStore, AdoptionPlan, AdoptionRehearsal } from '@idunn/client';
import { isServerKind, namesPath, type Plan, type StateContract, wayToState } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { outermost } from '@idunn/stores';
import { BackupKeeper } from '../../data/backups/manager.ts';
import { backupSettings } from '../../data/backups/settings.ts';
import type { AdoptionDeps, RequestOf } from './deps.ts';

/** An adoption plans the target three times during its downtime: for the backup, the restore and the deployment. */
const PLANS = 3;
/** Helpers that start in an adoption but not in its rehearsal: for the lease rows, the launcher and the attendant. */
const HELPERS = 3;

type StatefulPlan = Plan & { readonly state: StateContract };

export async function planAhead(
  { drivers }: AdoptionDeps,
  { target }: RequestOf<'plan'>,
  signal: AbortSignal,
): Promise<Outcome<AdoptionPlan>> {
  const planned = await drivers.release.plan({ target, portsTaken: true }, signal);
  if (!planned.ok) return planned;
  const { source, route, state } = planned.value.plan;
  const stores = outermost(state?.stores ?? []).flatMap(({ id, kind, path }) =>
    isServerKind(kind) ? [] : [{ id, kind, path }],
  );
  return ok({
    commit: source.commit,
    route: route === null ? null : { name: route.name, host: route.listen.host, port: route.listen.port },
    state: state === null ? null : { root: state.root, stateSchema: state.schema, stores },
  });
}

/** Builds the release, then times the whole adoption on a copy. The systemd unit keeps serving. */
export async function rehearseMove(
  deps: AdoptionDeps,
  request: RequestOf<'rehearse'>,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<AdoptionRehearsal>> {
  const { context, drivers, rehearsed } = deps;
  const { target, stores } = request;
  const { adoption, upkeep } = drivers.hosts.local;
  const { clock, ids } = context.machine;
  const askedMs = clock.monotonicMs();
  const plan = await planOf(deps, request, signal);
  if (!plan.ok) return plan;
  const planMs = clock.monotonicMs() - askedMs;
  const { launch, state, health, rehearsal } = plan.value;
  const [root] = await upkeep.realPaths(target, [state.root]);
  for (const store of stores) {
    const why = whyUnfit(plan.value, root ?? state.root, store) ?? (await adoption.whyNoWayBack(store));
    if (why !== null) return refused(why);
  }
  // A restore uses the release that served last, if there is one.
  const restored = (await new BackupKeeper(context, drivers).servedPlan(target))?.state;
  if (restored !== undefined && restored?.root !== state.root) {
    const remedy = `Run idunn remove ${target}, which keeps its state and its binding, and adopt again.`;
    return refused(refusal('adopt-target-busy', `${target} has served from another data directory.`, { remedy }));
  }
  const sealed = await drivers.release.seal(plan.value, signal, () => {});
  if (!sealed.ok) return sealed;
  const { release } = sealed.value;
  const id = ids.fresh('adopt');
  const start = rehearsal && { requestId: id, target, release, launch, state, health, rehearsal };
  const facts = factsOf(deps, plan.value, by, null);
  const measured = await adoption.rehearse({ id, stores, facts, state: restored ?? state, start }, signal);
  if (!measured.ok) return measured;
  if (start !== null) rehearsed.add(target, release);
  const { bytes, dataMs, helperMs, startMs } = measured.value;
  return ok({ bytes, dataMs, ownMs: PLANS * planMs + HELPERS * helperMs, startMs });
}

/** Backs up the adopted unit's data into the target's backup directory, where the backup is kept. */
export async function packForRestore(
  deps: AdoptionDeps,
  request: RequestOf<'pack'>,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<{ readonly file: string }>> {
  const { target, stores, unit } = request;
  const { fleet, machine } = deps.context;
  const plan = await planOf(deps, request, signal);
  if (!plan.ok) return plan;
  const facts = factsOf(deps, plan.value, by, `adopted from ${unit}`);
  const { location } = backupSettings(target, fleet.last.fleet.bindings.get(target)?.binding);
  return deps.drivers.hosts.local.adoption.pack({ id: machine.ids.fresh('adopt'), stores, facts }, location, signal);
}

async function planOf(
  { drivers }: AdoptionDeps,
  { target, commit, stores }: RequestOf<'rehearse' | 'pack'>,
  signal: AbortSignal,
): Promise<Outcome<StatefulPlan>> {
  const planned = await drivers.release.plan({ target, ref: commit, portsTaken: true }, signal);
  if (!planned.ok) return planned;
  const { plan } = planned.value;
  const { state } = plan;
  const isDeclared = ({ kind, path }: AdoptedStore): boolean =>
    state?.stores.some((one) => one.kind === kind && one.path === path) === true;
  if (state !== null && stores.every(isDeclared)) return ok({ ...plan, state });
  return refused(refusal('adopt-state-unclear', `The recipe of ${target} does not declare these stores.`));
}

/** Refuses an adoption in which the program that Idunn starts could reach what the old unit writes (I1). */
function whyUnfit(
  { target, launch, state, rehearsal }: StatefulPlan,
  root: string,
  { original }: AdoptedStore,
): Refusal | null {
  if (join(original, '/').startsWith(join(root, '/')) || root.startsWith(join(original, '/'))) {
    const remedy = 'Give state.root in the binding a new, empty directory.';
    return refusal('adopt-state-fixed', `The data directory ${state.root} overlaps ${original}.`, { remedy });
  }
  const names = namesPath(JSON.stringify(launch).replaceAll('"', ' '), original);
  const { identity: _, ...told } = launch;
  const way = names ? 'a variable or an argument names it' : rehearsal === null ? null : wayToState(told, state);
  return way === null ? null : refusal('adopt-state-fixed', `${target} may go on using ${original}: ${way}.`);
}

const factsOf = ({ context }: AdoptionDeps, plan: StatefulPlan, { actor }: Requester, reason: string | null) => ({
  schema: 'idunn.backup-manifest/v1' as const,
  fleet: plan.fleet,
  target: plan.target,
  kind: 'manual' as const,
  takenAt: new Date(context.machine.clock.wallMs()).toISOString(),
  actor,
  reason,
  revision: plan.source.commit,
  stateId: plan.state.stateId,
  stateSchema: plan.state.schema,
  epoch: 0,
  stores: [...plan.state.stores],
  flaws: [],
});
