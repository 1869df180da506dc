import { type Plan, traitsOf } from '@idunn/config';
import { moment } from '@idunn/kernel';
import { awaitsSwitch } from '../../decisions/checks/preconditions.ts';
import { followsBinding } from '../../decisions/machine/moving.ts';
import { mayPauseReplicas } from '../../decisions/replicas/pausing.ts';
import { isForcedStop } from '../../decisions/revocation/forced-stop.ts';
import type { DeployEvidence, Marks } from '../../decisions/steps/evidence.ts';
import { capabilitiesFor, isCluster } from '../../ports/capabilities.ts';
import { onDuty, type TargetRecord } from '../../records/target.ts';
import type { RunReadings, TransactionRun } from '../actor/transaction-run.ts';
import { type EngineCore, readOn } from '../core.ts';
import { readRollout } from '../rollout/rollout-ports.ts';
import { readSite } from '../site/read-site.ts';
import { launchIn, NOTHING_READ, read, readingsOf, STOPS_NOT_READ, stops, wantsStops, words } from './read-evidence.ts';
import { awaitsStore, readOverdueStop } from './read-overdue-stop.ts';
import { readPods } from './read-pods.ts';
import { readRestoreGroup } from './read-restore-group.ts';
import { currentPlan } from './readings.ts';

/** How long a reading before the handover counts as fresh. */
const FRESH_MS = 100;

/** The evidence for one decision. Only stale readings are taken again. */
export async function gather(
  core: EngineCore,
  run: TransactionRun,
  { target, dataVersion }: Required<Pick<DeployEvidence, 'target' | 'dataVersion'>>,
  firstWrites: Marks['firstWrites'],
  restartWaits: boolean,
  runs: ReadonlyMap<string, TransactionRun>,
): Promise<DeployEvidence> {
  const { plans, incarnations, retainedPlans } =
    core.library.cachedPlans(run.tx, target) ?? (await core.library.loadedPlans(run.tx, target));
  const plan = currentPlan(run, plans);
  if (run.expectedLive === undefined && awaitsSwitch(run.tx))
    run.expectedLive = (await core.journal.read('expected-live', run.tx.operation))?.value ?? null;
  const context = core.reader;
  const pendingGraph = core.graph?.evidence(run.tx, plan) ?? null;
  const graph = pendingGraph === null ? {} : { graph: await pendingGraph };
  const pendingTrust = core.trust?.evidence(run.tx) ?? null;
  const trust = pendingTrust === null ? null : await pendingTrust;

  const liveness = core.machines?.of(target.target);
  const machine = liveness?.evidence;
  const cached = liveness?.isResponsive === false ? NOTHING_READ : freshReadings(core, run, plan);
  const readings = cached ?? (await readNow(core, run, target, plan));
  const stop = wantsStops(run.tx, plan) ? await stops(context, run.tx, plan) : STOPS_NOT_READ;
  const { phase } = run.tx.state;
  const restoreCode =
    run.tx.request.kind === 'restore' && phase === 'planned' && (await readRestoreCode(core, run, plan));
  const restoreGroup = run.tx.request.kind === 'restore' && (await readRestoreGroup(core.journal, run.tx.id));

  const pauses =
    mayPauseReplicas(run.tx) && Object.values(plans).some(({ state }) => traitsOf(state).comparesEveryRelease);
  const needsReplicas = target.scale !== undefined && (phase === 'scaling' || phase === 'stopping' || pauses);
  const replicas = needsReplicas
    ? await core.ports.replicas?.read(run.tx.id, target, mayPauseReplicas(run.tx))
    : undefined;
  const podSet = machine?.isCluster && (phase === 'scaling' ? target.admitted : launchIn(run.tx));
  const pods = podSet && 'handle' in podSet && liveness?.isResponsive ? { pods: await readPods(core, podSet) } : null;

  const pendingSite = readSite(core, run, target);
  const siteEvidence = pendingSite === null ? null : await pendingSite;
  const pendingRollout = readRollout(core, run.tx, target.queue, restartWaits);
  const rollout = pendingRollout === null ? null : { rollout: await pendingRollout };
  // In phase `planned`, a restart has no plan of its own, so the current replica's plan names the state.
  const current = run.tx.request.kind === 'restart' ? onDuty(target) : null;
  const contract = (plan ?? (current && plans[current.plan]))?.state;
  const state = contract && core.states && { state: await core.states.evidence(run.tx, contract, readings.rows) };

  const isWaitedFor = target.queue.some((id) => id !== run.tx.id);
  const overdueStop = isWaitedFor && awaitsStore(run, readings) && (await readOverdueStop(core, run, target));

  const slots = words(context, run, target, readings);
  run.hear(slots);
  const otherRestart = target.restart === null || target.restart === run.tx.id ? undefined : runs.get(target.restart);
  const isPlanning = phase === 'planned' && followsBinding(run.tx);
  const boundTo = isPlanning ? core.machines?.boundTo(target, plan?.machine) : undefined;
  const runningJobs = core.runningJobs?.(target.target) ?? [];

  return {
    ...readings,
    ...stop,
    ...(run.expectedLive && { expectedLive: run.expectedLive }),
    ...restoreCode,
    ...(restoreGroup && { restoreGroup }),
    ...(replicas === undefined ? {} : { replicas }),
    ...pods,
    ...siteEvidence,
    ...rollout,
    ...graph,
    ...state,
    ...(trust === null ? null : { trust }),
    ...(otherRestart !== undefined && isForcedStop(otherRestart.tx) ? { isTakingOff: true } : null),
    ...(overdueStop ? { overdueStop } : null),
    ...(runningJobs.length > 0 ? { runningJobs } : null),
    ...(machine === undefined ? null : { machine }),
    ...(isPlanning ? { boundTo } : null),
    ...(run.tx.request.kind === 'up' && core.ports.isResuming?.(target.target) ? { isResuming: true } : null),
    ...(boundTo !== undefined && isCluster(core.ports.on(boundTo)) ? { isBoundToCluster: true } : null),
    ...(run.effects.installsTools ? { installsTools: true } : null),
    ...(run.effects.waitedMs > 0 ? { waitedMs: run.effects.waitedMs } : null),
    now: moment(core.ports.clock),
    capabilities: capabilitiesFor(core.ports, target.target, currentRoute(plan, plans)),
    home: core.ports.home?.standing(target.target),
    barred: core.releases?.registry.barred,
    lastGoodRelease: core.ports.watch?.lastGoodRelease(target.target),
    fresh: core.fresh(),
    target,
    dataVersion,
    plans,
    ...(retainedPlans && { retainedPlans }),
    incarnations,
    answers: run.effects.answers,
    marks: run.marks(firstWrites),
    running: run.effects.running,
    slots,
  };
}

/** Reads the `--with-code` record and the freeze, which blocks only the deployment that follows the restore (I8). */
async function readRestoreCode(
  { journal, ports }: EngineCore,
  { tx }: TransactionRun,
  plan: Plan | null,
): Promise<Pick<DeployEvidence, 'restoreCode' | 'freeze'> | null> {
  const stored = await journal.read('restore-code', tx.id);
  return stored && { restoreCode: stored.value, freeze: await ports.freeze.read(tx.target, plan?.steward ?? null) };
}

/** The incumbent and the candidate use the same route driver, because planning refuses a change of driver. */
const currentRoute = (plan: Plan | null, plans: DeployEvidence['plans']): Plan['route'] =>
  plan?.route ?? Object.values(plans).find(({ route }) => route !== null)?.route ?? null;

/** The run's cached readings. Before the handover they also expire after `FRESH_MS`. */
function freshReadings(core: EngineCore, run: TransactionRun, plan: Plan | null): RunReadings | null {
  const { reads, each } = readingsOf(run.tx, plan);
  // Until there is a plan, no decision depends on the readings.
  if (reads.length === 0 || (run.tx.state.phase === 'planned' && plan === null)) return NOTHING_READ;
  return each && core.ports.clock.monotonicMs() - run.readAtMs > FRESH_MS ? null : run.readings;
}

async function readNow(
  core: EngineCore,
  run: TransactionRun,
  target: TargetRecord,
  plan: Plan | null,
): Promise<RunReadings> {
  const atMs = core.ports.clock.monotonicMs();
  const { readingsDropped } = run;
  const { reads } = readingsOf(run.tx, plan);
  const readings = await readOn(core, target.target, () => read(core.reader, run, target, plan, reads));
  // If the cache was dropped during the read, these readings may already be stale, so they are not cached.
  if (readingsDropped === run.readingsDropped) {
    run.readings = readings;
    run.readAtMs = atMs;
  }
  return readings;
}
