// Reads the evidence that a decision needs: lease rows, the claim, the route, processes, freezes and holds.

import { type Plan, traitsOf } from '@idunn/config';
import { absent, type Digest, type Evidence, isRecordId, messageOf, seen, unknown } from '@idunn/kernel';
import type { IncarnationKey, ObservedRuntime } from '@idunn/readiness';
import { isOlderThanClaim } from '../../decisions/checks/claim.ts';
import { incumbentsOf } from '../../decisions/checks/lease-check.ts';
import { isFencedByServer, runsBeforeGrant, standsAlone } from '../../decisions/checks/strategy.ts';
import { isRestart } from '../../decisions/operator/freeze.ts';
import { isRegional } from '../../decisions/region/home.ts';
import { stopsSharedProcesses } from '../../decisions/replicas/pausing.ts';
import type { ContinuityEvidence } from '../../decisions/restart/restart-steps.ts';
import { isForcedStop } from '../../decisions/revocation/forced-stop.ts';
import { type ActivationEvidence, type DeployEvidence, NOT_READ, UNREAD_SLOT } from '../../decisions/steps/evidence.ts';
import { type EvidenceSource, phaseRow } from '../../model/phase-table.ts';
import { type FleetPorts, machineFor } from '../../ports/engine-ports.ts';
import type { WorkloadHandle } from '../../ports/handle.ts';
import type { LeaseRows } from '../../ports/lease-port.ts';
import { rethrowSilence } from '../../ports/machine-link.ts';
import type { RunningLaunch } from '../../ports/workload-port.ts';
import { fencedMigration } from '../../records/migration.ts';
import type { Deployable, Launch, Replica } from '../../records/replica.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { RunReadings, TransactionRun } from '../actor/transaction-run.ts';
import type { ReaderContext } from '../core.ts';
import { withoutLockedOut } from './locked-out.ts';

/** One activation whose evidence may be wanted. */
interface NamedActivation {
  readonly activation: string;
  readonly incarnation: IncarnationKey;
  readonly release: Digest;
  readonly handle: WorkloadHandle | null;
  /** False while the activation id is only issued, because no process can exist yet. */
  readonly mayRun: boolean;
  readonly role: 'successor' | 'predecessor';
}

export const NOTHING_READ: RunReadings = {
  rows: NOT_READ,
  route: NOT_READ,
  claim: NOT_READ,
  consent: null,
  holder: { issued: false, found: NOT_READ },
  others: NOT_READ,
  processes: {},
};

/** The readings that the transaction's current state needs, and whether they are repeated for each decision. */
export function readingsOf(
  tx: TransactionRecord,
  plan: Plan | null,
): { readonly reads: readonly EvidenceSource[]; readonly each: boolean } {
  const { phase } = tx.state;
  if (phase === 'queued' || phase === 'removing') return { reads: [], each: true };
  if (phase === 'scaling') return { reads: ['freeze'], each: true };
  if (phase === 'sealing' || phase === 'flipping') return { reads: [], each: true };
  if (phase === 'aborting') return { reads: ['predecessor', 'rows'], each: true };
  if (phase === 'stopping')
    return { reads: isForcedStop(tx) ? ['rows', 'others', 'route'] : ['rows', 'others'], each: true };

  const migration = fencedMigration(tx);
  if (phase === 'activation-issued' && tx.migration?.overlap && tx.migration.step !== 'migrated')
    return { reads: ['freeze', 'claim', 'rows'], each: true };
  // Reading the lease rows would block a migration that needs exclusive access to its database.
  if (migration?.step === 'backed-up' && migration.failure === undefined) return { reads: [], each: true };
  const row = phaseRow(phase === 'returning' ? 'incumbent-fenced' : phase);
  // Observe the incumbent too, because the builds overlap only if it still runs after the rehearsal.
  if (phase === 'sealed' && traitsOf(plan?.state).mayOverlap && migration?.step === 'planned')
    return { reads: [...row.reads, 'predecessor'], each: true };

  const mayPause = plan !== null && stopsSharedProcesses({ tx, plan });
  const mayStopIncumbent =
    plan !== null &&
    (standsAlone(plan) || migration !== undefined || tx.stopsFirst === true || runsBeforeGrant(plan) || mayPause) &&
    isToStart(tx);
  // Lease rows are taken over only while no process runs, so these transactions also list the running launches.
  const adoptsRows =
    tx.request.kind === 'arrive' ? phase === 'planned' : phase === 'expected-published' && isRegional(plan);
  const listsLaunches = adoptsRows || tx.request.kind === 'takeover';
  const more: readonly EvidenceSource[] = mayStopIncumbent ? row.readsToStop : listsLaunches ? ['others'] : [];
  return { reads: [...row.reads, ...more], each: row.read === 'always' };
}

/** The current launch: of the candidate, or of the incumbent during a rollback. */
export function launchIn({ state }: TransactionRecord): Launch | null {
  if ('passage' in state) return state.passage?.successor.launch ?? null;
  return 'launch' in state ? state.launch : null;
}

function isToStart(tx: TransactionRecord): boolean {
  const step = launchIn(tx)?.step;
  return step === 'issued' || step === 'minted';
}

/**
 * Reads the given sources for a transaction's run, or for the restart controller if `run` is `null`. A source that is
 * not read stays unknown (I10).
 */
export async function read(
  context: ReaderContext,
  run: TransactionRun | null,
  target: TargetRecord,
  plan: Plan | null,
  reads: readonly EvidenceSource[],
): Promise<RunReadings> {
  const { ports, journal } = context;
  const { lease, workload, route: proxy } = machineFor(ports, target.target);
  const wants = (source: EvidenceSource): boolean => reads.includes(source);
  const state = plan?.state ?? null;
  const route = plan?.route ?? null;
  const admitted = wants('admitted');
  const wanted =
    run === null
      ? incumbentsOf({ target }).map(predecessor)
      : namedActivations(run.tx, target).filter(({ role }) => wants(role) || (admitted && role === 'predecessor'));

  const [rows, claim, served, consent, running, ...processes] = await Promise.all([
    state !== null && (wants('rows') || admitted) ? lease.read(state) : NOT_READ,
    state !== null && wants('claim') ? lease.readClaim(state) : NOT_READ,
    route !== null && (wants('route') || admitted) ? proxy.read(route.name) : NOT_READ,
    state !== null && wants('claim') ? journal.read('takeover', target.target) : null,
    wants('others') ? workload.running(target.target) : NOT_READ,
    ...(run === null ? [] : wanted.map((one) => process(context, run, one))),
  ]);

  const known = wanted.map(({ activation }) => activation);
  const readings = {
    rows,
    claim,
    route: served,
    consent: consent?.value ?? null,
    holder: await findHolder(context, target.target, known, rows),
    others: run === null ? NOT_READ : await otherLaunches(context, run.tx, target, claim, running),
    processes: Object.fromEntries(known.map((activation, index) => [activation, processes[index] ?? UNREAD_SLOT])),
  };
  // A stop or a takeover still sees the locked-out processes, so that it tries again to end them.
  const stops = run?.tx.state.phase === 'stopping' || run?.tx.request.kind === 'takeover';
  return plan !== null && isFencedByServer(plan) && !stops ? withoutLockedOut(lease, plan, readings) : readings;
}

/**
 * The target's running launches that this transaction does not name. For a takeover, the launches of other transactions
 * are left out, so that the takeover does not stop them.
 */
async function otherLaunches(
  { ports, journal }: ReaderContext,
  tx: TransactionRecord,
  target: TargetRecord,
  claim: DeployEvidence['claim'],
  running: Evidence<readonly RunningLaunch[]>,
): Promise<Evidence<readonly RunningLaunch[]>> {
  const { workload } = machineFor(ports, tx.target);
  if (isWarmingOver(tx, claim, target)) return unissued(journal, target, await workload.running(target.target));
  if (running.kind !== 'seen') return running;
  const known = new Set(namedActivations(tx, target).map(({ activation }) => activation));
  const others = running.value.filter(({ activation }) => !known.has(activation));
  const isFree = target.takenBy === null && target.draining.length === 0;
  return tx.request.kind !== 'takeover' || isFree ? seen(others) : unissued(journal, target, seen(others));
}

/** The target's running launches that no recorded transaction issued. */
async function unissued(
  journal: ReaderContext['journal'],
  { target }: TargetRecord,
  running: Evidence<readonly RunningLaunch[]>,
): Promise<Evidence<readonly RunningLaunch[]>> {
  if (running.kind !== 'seen') return running;
  const issued = await Promise.all(running.value.map(({ activation }) => isIssued(journal, target, activation)));
  return seen(running.value.filter((_, index) => issued[index] !== true));
}

/** True if the candidate is about to take a lease whose claim names epochs missing from the records. */
const isWarmingOver = ({ state }: TransactionRecord, claim: DeployEvidence['claim'], target: TargetRecord): boolean =>
  state.phase === 'warming' && isOlderThanClaim({ claim, target });

async function process(
  { ports }: ReaderContext,
  run: TransactionRun,
  { activation, release, handle, mayRun }: NamedActivation,
): Promise<Pick<ActivationEvidence, 'found' | 'process'>> {
  if (!mayRun) return { found: NOT_READ, process: NOT_READ };
  const { workload } = machineFor(ports, run.tx.target);
  const started = run.effects.answers[`start ${activation}`]?.outcome;
  const known = handle ?? (started?.ok === true ? (started.value as WorkloadHandle) : null);
  const found: Evidence<WorkloadHandle> = known === null ? await workload.find(run.tx.target, activation) : seen(known);
  switch (found.kind) {
    case 'seen':
      // An earlier engine started this process. Watch for its exit like any other (I6).
      if (known === null) workload.watch(found.value);
      return { found, process: await workload.observe(found.value, release) };
    case 'absent':
      return { found, process: absent };
    case 'unknown':
      return { found, process: found };
  }
}

/** Looks for the process of the lease's holder, if the holder is none of the `known` activations. */
async function findHolder(
  { ports, journal }: Pick<ReaderContext, 'ports' | 'journal'>,
  target: string,
  known: readonly string[],
  rows: Evidence<LeaseRows>,
): Promise<RunReadings['holder']> {
  if (rows.kind !== 'seen') return NOTHING_READ.holder;
  const holderId = Object.values(rows.value).find(({ activation }) => activation !== null)?.activation ?? null;
  if (holderId === null || known.includes(holderId)) return { issued: true, found: NOT_READ };
  // Look only for an activation that the records know, because the workload can write any text into the lease row.
  const isOurs = (await isIssued(journal, target, holderId)) || (await isSpare(journal, target, holderId));
  return isOurs
    ? { issued: true, found: await machineFor(ports, target).workload.find(target, holderId) }
    : { issued: false, found: NOT_READ };
}

/** True if the records show that a transaction of this target launched the activation, or that a takeover ended it. */
export async function isIssued(journal: ReaderContext['journal'], target: string, named: string): Promise<boolean> {
  if (!isRecordId(named)) return false;
  const known = (await journal.read('activation', named)) ?? (await journal.read('set-aside', named));
  return known !== null && known.value.target === target;
}

/**
 * Whether the records list the activation as the spare for the next restart. Such a spare may be running, if the newer
 * records of its launch were lost.
 */
async function isSpare(journal: ReaderContext['journal'], target: string, named: string): Promise<boolean> {
  return (await journal.read('continuity', target))?.value.spare?.activation === named;
}

/** The presence and the observer's verdict for every named activation. Both are in memory. */
export function words(
  { ports }: ReaderContext,
  run: TransactionRun,
  target: TargetRecord,
  readings: RunReadings,
): Readonly<Record<string, ActivationEvidence>> {
  const observer = ports.observerFor(run.tx.target);
  const { channel } = machineFor(ports, run.tx.target);
  const slots: Record<string, ActivationEvidence> = {};
  for (const { activation, incarnation } of namedActivations(run.tx, target)) {
    const { found, process } = readings.processes[activation] ?? UNREAD_SLOT;
    const presence = channel.presence(activation);
    slots[activation] = { found, process, presence, correlation: observer.read(incarnation) };
  }
  return slots;
}

type Stops = Pick<DeployEvidence, 'freeze' | 'hold' | 'observer' | 'standing'>;
export const STOPS_NOT_READ: Stops = { freeze: NOT_READ, hold: NOT_READ, observer: NOT_READ, standing: [] };

/** True if the transaction must read the conditions that can block it: freeze, hold or observer availability. */
export function wantsStops(tx: TransactionRecord, plan: Plan | null): boolean {
  if (tx.request.kind === 'arrive') return false;
  const { reads } = readingsOf(tx, plan);
  return reads.includes('freeze') || reads.includes('observer') || (isRestart(tx) && tx.state.phase === 'planned');
}

/** Reads the conditions that can block the transaction. They are never cached. */
export async function stops(context: ReaderContext, tx: TransactionRecord, plan: Plan | null): Promise<Stops> {
  const { reads } = readingsOf(tx, plan);
  const { freeze } = context.ports;
  // A restart is not gated by freezes, nor a deployment by holds (I8).
  const restart = isRestart(tx);
  return {
    freeze: reads.includes('freeze') && !restart ? await freeze.read(tx.target, plan?.steward ?? null) : NOT_READ,
    hold:
      restart && (reads.includes('freeze') || tx.state.phase === 'planned')
        ? await freeze.readHold(tx.target)
        : NOT_READ,
    observer: reads.includes('observer') ? await observerUp(context, tx.target) : NOT_READ,
    standing: restart || tx.target === context.options.observerTarget ? [] : await context.standing(),
  };
}

/** Whether the observer is admitted and reachable. Until then, other targets start no change to the graph. */
async function observerUp({ options, journal, linkDown }: ReaderContext, target: string): Promise<Evidence<'up'>> {
  if (options.observerTarget === target) return seen('up');
  const record = options.observerTarget === null ? null : await journal.read('target', options.observerTarget);
  if (options.observerTarget !== null && !record?.value.admitted) return absent;
  return linkDown() ? unknown('its link is down') : seen('up');
}

function namedActivations(tx: TransactionRecord, target: TargetRecord): readonly NamedActivation[] {
  const { state } = tx;
  const incumbents = [target.stranded, target.admitted].filter((replica) => replica !== null).map(predecessor);
  switch (state.phase) {
    case 'activation-issued':
    case 'candidate-started':
    case 'activation-observed':
    case 'warming':
      return [successor(state.subject, state.launch), ...incumbents];
    case 'incumbent-fenced':
    case 'write-lease-granted':
    case 'ready-observed':
    case 'route-published':
    case 'route-observed':
      return [
        successor(state.passage.successor.subject, state.passage.successor.launch),
        ...state.passage.predecessors.map(predecessor),
      ];
    case 'returning': {
      const { passage: handover, candidate } = state;
      if (handover === null) return [successor(candidate.subject, candidate.launch)];
      return [
        successor(handover.successor.subject, handover.successor.launch),
        ...handover.predecessors.map(predecessor),
        ...(handover.predecessors.length === 0 ? [successor(candidate.subject, candidate.launch)] : []),
      ];
    }
    case 'aborting':
      return state.subject !== null && state.launch !== null
        ? [successor(state.subject, state.launch), ...incumbents]
        : incumbents;
    case 'queued':
    case 'planned':
    case 'materialized':
    case 'sealed':
    case 'expected-published':
    case 'draining':
    case 'stopping':
    case 'removing':
    case 'scaling':
    case 'sealing':
    case 'flipping':
    case 'complete':
      return incumbents;
  }
}

const predecessor = (replica: Replica): NamedActivation => ({
  activation: replica.document.activation,
  incarnation: replica.incarnation,
  release: replica.release,
  handle: replica.handle,
  mayRun: true,
  role: 'predecessor',
});

const successor = (subject: Deployable, launch: Launch): NamedActivation => ({
  activation: launch.id,
  incarnation: subject.incarnation,
  release: subject.release,
  handle: launch.step === 'observed' || launch.step === 'current' ? launch.handle : null,
  mayRun: launch.step !== 'issued',
  role: 'successor',
});

/** Observes a replica's process, and watches it from then on. If the driver throws, the result is `unknown`. */
export async function observeReplica(ports: FleetPorts, replica: Replica): Promise<Evidence<ObservedRuntime>> {
  const { workload } = machineFor(ports, replica.handle.target);
  try {
    const observed = await workload.observe(replica.handle, replica.release);
    if (observed.kind === 'seen') workload.watch(replica.handle);
    return observed;
  } catch (fault) {
    rethrowSilence(fault);
    return unknown(messageOf(fault));
  }
}

/** Takes one reading for the restart controller. If the driver throws, the reading is `unknown`. */
export async function readOnRequest(
  context: ReaderContext,
  { target, plan }: ContinuityEvidence,
  source: 'rows' | 'route',
): Promise<RunReadings> {
  try {
    return await read(context, null, target, plan, [source]);
  } catch (fault) {
    rethrowSilence(fault);
    return { ...NOTHING_READ, [source]: unknown(String(fault)) };
  }
}
