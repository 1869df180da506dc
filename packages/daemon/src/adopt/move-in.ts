import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Requester } from '@idunn/authority';
import type { AdoptedStore, AdoptionPlan, AdoptionRehearsal } from '@idunn/client';
import { fileNameOf, outermost, packOriginals, startHelper, whyNoWayBack, withOriginals } from '@idunn/drivers';
import { prepareBackupDirectory } from '@idunn/host';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { namesPath, type Plan, type StateContract, wayToState } from '@idunn/release';
import { BackupKeeper } from '../backups/keeper.ts';
import { backupSettings } from '../backups/settings.ts';
import type { AdoptionDeps, RequestOf } from './deps.ts';

/** While nobody serves, the target is planned for the backup, the restore and the deployment. */
const PLANS = 3;
/** Programs that start then and not in a rehearsal: for the lease rows, the launcher, and the attendant. */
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
    kind === 'postgres' ? [] : [{ id, kind, path }],
  );
  return ok({
    commit: source.commit,
    route: route === null ? null : { name: route.name, host: route.listen.host, port: route.listen.port },
    state: state === null ? null : { root: state.root, stateSchema: state.schema, stores },
  });
}

/** Builds the release, then does on a copy all that the move will do, and times it. The unit serves meanwhile. */
export async function rehearseMove(
  deps: AdoptionDeps,
  request: RequestOf<'rehearse'>,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<AdoptionRehearsal>> {
  const { context, drivers, rehearsed } = deps;
  const { target, stores } = request;
  const { clock, ids } = context.machine;
  const askedMs = clock.monotonicMs();
  const plan = await planOf(deps, request, signal);
  if (!plan.ok) return plan;
  const planMs = clock.monotonicMs() - askedMs;
  const { launch, state, health, rehearsal } = plan.value;
  for (const store of stores) {
    const why = whyUnfit(plan.value, store) ?? (await whyNoWayBack(store));
    if (why !== null) return refused(why);
  }
  // A restore goes by the release that served last, if there is one.
  const restored = (await new BackupKeeper(context, drivers).servedPlan(target))?.state;
  if (restored !== undefined && restored?.root !== state.root) {
    const remedy = `Run idunn remove ${target}, which keeps its state and its binding, and adopt again.`;
    return refused(refusal('adopt-target-busy', `${target} has served from another state root.`, { remedy }));
  }
  const sealed = await drivers.release.seal(plan.value, signal, () => {});
  if (!sealed.ok) return sealed;
  const { release } = sealed.value;
  const { backup } = drivers.hosts.local.drivers;
  const { scratch } = backup;
  const id = ids.fresh('adopt');
  const begunMs = clock.monotonicMs();
  return withOriginals<AdoptionRehearsal>(scratch, { id, stores, isLive: true }, signal, async (root) => {
    const file = join(dirname(root), 'rehearsal.tar.gz');
    const facts = factsOf(deps, plan.value, by, null);
    const bytes = await packOriginals(root, { draft: `${file}.partial`, file, facts }, scratch.siteOf(id, signal));
    if (!bytes.ok) return bytes;
    const packedMs = clock.monotonicMs();
    const checked = await backup.check({ id: `${id}-check`, file, state: restored ?? state }, signal);
    if (!checked.ok) return checked;
    const checkedMs = clock.monotonicMs();
    // A restore first backs up what an earlier adoption has left in the state root.
    const backups = stores.some(({ path }) => existsSync(join(state.root, path))) ? 2 : 1;
    const dataMs = (packedMs - begunMs) * backups + checkedMs - packedMs;
    await startHelper(dirname(root), scratch.siteOf(id, signal));
    const helpedMs = clock.monotonicMs();
    const measured = { bytes: bytes.value, dataMs, ownMs: PLANS * planMs + HELPERS * (helpedMs - checkedMs) };
    if (rehearsal === null) return ok({ ...measured, startMs: null });
    const asked = { requestId: id, target, release, launch, state: { ...state, root }, health, rehearsal };
    const passed = await drivers.workload.rehearse(asked, signal);
    if (!passed.ok) return passed;
    rehearsed.add(target, release);
    return ok({ ...measured, startMs: clock.monotonicMs() - helpedMs });
  });
}

/** Writes the originals into the target's backup directory, where they stay as the state at the adoption. */
export async function packForRestore(
  deps: AdoptionDeps,
  request: RequestOf<'pack'>,
  by: Requester,
  signal: AbortSignal,
): Promise<Outcome<{ readonly file: string }>> {
  const { target, stores, unit } = request;
  const { directories, fleet, machine } = deps.context;
  const plan = await planOf(deps, request, signal);
  if (!plan.ok) return plan;
  const facts = factsOf(deps, plan.value, by, `adopted from ${unit}`);
  const { location } = backupSettings(target, fleet.last.fleet.bindings.get(target)?.binding);
  const file = join(await prepareBackupDirectory(directories, location), fileNameOf(facts));
  const id = machine.ids.fresh('adopt');
  const draft = join(dirname(file), `.${id}.partial`);
  const { scratch } = deps.drivers.hosts.local.drivers.backup;
  const packed = await withOriginals(scratch, { id, stores, isLive: false, draft }, signal, (root) =>
    packOriginals(root, { draft, file, facts }, scratch.siteOf(id, signal)),
  );
  return packed.ok ? ok({ file }) : packed;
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

/** I1: the program that Idunn starts must not reach what the unit writes. */
function whyUnfit({ target, launch, state, rehearsal }: StatefulPlan, { original }: AdoptedStore): Refusal | null {
  const root = realpathSync(state.root);
  if (join(original, '/').startsWith(join(root, '/')) || root.startsWith(join(original, '/'))) {
    const remedy = 'Give state.root in the binding a new, empty directory.';
    return refusal('adopt-state-fixed', `The state root ${state.root} overlaps ${original}.`, { remedy });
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
