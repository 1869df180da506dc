// Builds the view of one target that `idunn status` shows.

import {
  type AnyPlan,
  driverNamesOf,
  type Plan,
  podContractOf,
  type ServerKind,
  type Steward,
  serverStoreOf,
  traitsOf,
  writersOfFiles,
} from '@idunn/config';
import { type Code, catalogue, type Evidence, moment } from '@idunn/kernel';
import { routeTroubles } from '../../decisions/checks/route-troubles.ts';
import { whyNotClaimed, whyNotHome, whyRestoredElsewhere } from '../../decisions/region/home.ts';
import { isAfterOutOfMemory } from '../../decisions/restart/out-of-memory.ts';
import type { IncidentCode } from '../../model/incident-code.ts';
import { targetOf } from '../../model/replica-name.ts';
import { capabilitiesFor } from '../../ports/capabilities.ts';
import type { FleetPorts } from '../../ports/engine-ports.ts';
import type { Freeze, StopReader } from '../../ports/freeze-port.ts';
import { processesOf } from '../../ports/handle.ts';
import type { LeaseRows } from '../../ports/lease-port.ts';
import type { RouteMember } from '../../ports/route-port.ts';
import { sleepOf } from '../../ports/sleep-port.ts';
import { migrationView } from '../../records/migration.ts';
import { imagesMarkOf } from '../../records/replica.ts';
import { type DesiredRecord, flipsOf, sleepingArrivalOf, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { StopView, TargetView } from '../api.ts';
import type { EngineCore } from '../core.ts';
import { lookAtMachine } from '../machines/machine-view.ts';
import { isoAt, isoAtMs, kindOf, noteOf } from '../show.ts';
import { observeSite } from '../site/site-watch.ts';
import { dataView } from './data-view.ts';
import { candidateOf, disagreeing, incarnations } from './incarnation-views.ts';
import { urlOf } from './route-url.ts';
import { waitingView } from './waiting-view.ts';

/** The view of a target that was never deployed and has no record. Its freezes and hold are still shown. */
async function undeployedView(core: EngineCore, target: string, stops: StopReader): Promise<TargetView> {
  const { freeze, hold, unread } = await stopsOn(stops, target, null);
  const since = isoAt(moment(core.ports.clock));
  const causes = [...core.incidents.causes(target)]
    .filter(([code]) => unread.every((one) => one.code !== code))
    .map(([code, detail]) => ({ code, detail }));
  return {
    target,
    desired: 'down',
    generation: 0,
    admitted: null,
    ...awayView(core, target, null),
    incarnations: [],
    lease: null,
    route: null,
    static: null,
    rollout: null,
    asked: null,
    transaction: null,
    queued: [],
    continuity: { streak: 0, nextAttemptAt: null },
    freezes: freeze,
    hold,
    incidents: [...causes, ...unread].map((one) => ({
      ...one,
      subject: target,
      since,
      remedy: catalogue[one.code].remedy,
    })),
  };
}

/** Something that could not be read for a status request. Shown in that status, but not stored as an incident. */
interface Unread {
  readonly code: IncidentCode | 'incumbent-unseen' | 'route-unreadable' | 'manager-unreachable';
  readonly detail: string;
  /** When the read began to fail, on the monotonic clock, if that is known. */
  readonly sinceMs?: number | undefined;
}

const stopView = ({ by, reason, since, clearedBy }: Freeze): StopView => ({ by, reason, since, clearedBy });

/** Reads a target's current freezes and hold. */
async function stopsOn(
  stops: StopReader,
  name: string,
  steward: Steward | null,
): Promise<{ readonly freeze: TargetView['freezes']; readonly hold: TargetView['hold']; readonly unread: Unread[] }> {
  const target = targetOf(name);
  const [freeze, hold] = await Promise.all([stops.read(target, steward), stops.readHold(target)]);
  const unread: Unread[] = [];
  if (freeze.kind === 'unknown') unread.push({ code: 'stop-unreadable', detail: freeze.because });
  if (hold.kind === 'unknown') unread.push({ code: 'hold-unreadable', detail: hold.because });
  return {
    freeze: (freeze.kind === 'seen' ? [freeze.value, ...(freeze.value.also ?? [])] : []).map(stopView),
    hold: hold.kind === 'seen' ? stopView(hold.value) : null,
    unread,
  };
}

/** Caches `askedOf` by record. Records are immutable, so a changed record is a new key. */
const askedCache = new WeakMap<DesiredRecord, NonNullable<TargetView['asked']>>();

async function askedOf({ journal }: EngineCore, desired: DesiredRecord): Promise<TargetView['asked']> {
  const asked = { actor: desired.actor, ref: desired.ref, since: isoAt(desired.at) };
  const operation = await journal.read('operation', desired.operation);
  const shown = operation?.value.request.kind === 'rollback' ? { ...asked, rollback: true as const } : asked;
  askedCache.set(desired, shown);
  return shown;
}

/** Caches `failedOf` once the transaction has a result, which never changes. */
const failedCache = new WeakMap<DesiredRecord, Pick<TargetView, 'failed'>>();

async function failedOf({ journal }: EngineCore, desired: DesiredRecord): Promise<Pick<TargetView, 'failed'>> {
  const operation = await journal.read('operation', desired.operation);
  const tx = operation && (await journal.read('transaction', operation.value.transaction))?.value;
  if (tx?.result === null) return {};
  const refusal = desired.desired === 'up' && tx?.result?.outcome !== 'cancelled' ? tx?.result?.refusal : null;
  const shown = tx && refusal ? { failed: { transaction: tx.id, at: isoAt(tx.since), refusal } } : {};
  failedCache.set(desired, shown);
  return shown;
}

async function lastFailureOf({ journal }: EngineCore, { restarts }: TargetActor) {
  const { streak, waiting, lastIssued } = restarts;
  if (streak === 0 || lastIssued === undefined) return {};
  const issued = await journal.read('activation', lastIssued);
  const restart = issued === null ? null : await journal.read('transaction', issued.value.transaction);
  if (restart === null) return {};
  const lastFailure = waiting && restart.value.result?.refusal;
  return {
    ...(lastFailure && { lastFailure }),
    ...(isAfterOutOfMemory(restart.value) && { outOfMemoryAt: isoAt(restart.value.intakeAt) }),
  };
}

/**
 * Builds a target's view from records and live evidence. A part that cannot be read is `null`, and adds an incident. A
 * caller that views all targets passes `survey` to read the freezes and holds; the records are then read through the
 * cache.
 */
export async function targetView(
  core: EngineCore,
  actor: TargetActor | null,
  target: string,
  survey?: StopReader,
): Promise<TargetView> {
  const read = survey === undefined ? 'read' : 'readCached';
  const stopReader = survey ?? core.ports.freeze;
  const stored = actor === null ? null : await core.journal[read]('target', target);
  if (actor === null || stored === null) return undeployedView(core, target, stopReader);

  const record = stored.value;
  const { ports } = core;
  const now = moment(ports.clock);
  const admitted = record.admitted;
  const desired = await core.journal[read]('desired', target);
  const served = admitted ?? record.down?.last ?? null;
  const plan = served === null ? null : await core.library.plan(served.plan);
  const dataVersion = plan?.state && (await core.journal[read]('data-version', target))?.value;
  // Do not read the state of a service that has left, because the region owns its data and sets it aside. Do not read
  // that of a sleeping service either, because a status must not wake a database server.
  const state = record.down?.left === true || sleepOf(ports.sleep, record) === 'asleep' ? null : (plan?.state ?? null);
  const contract = plan?.route ?? null;

  const firstInQueue = record.queue[0];
  const activeId = firstInQueue ?? record.restart ?? undefined;
  const run = activeId === undefined ? undefined : actor.runs.get(activeId);
  const [flip] = flipsOf(record);
  const site = flip === undefined ? null : await observeSite(core, record);
  const steward = await stewardOf(
    core,
    run?.tx,
    plan ?? (flip === undefined ? null : await core.library.anyPlan(flip.plan)),
  );

  const [{ rows, process, companions, managed, route, pods, silence }, stops] = await Promise.all([
    lookAtMachine(core, record, plan, state, survey !== undefined),
    stopsOn(stopReader, target, steward),
    core.lookAtState?.(target),
  ]);

  const unread: Unread[] = [...stops.unread, ...(silence === null ? [] : [silence])];
  // The database server of a service that was restored elsewhere is down on purpose.
  const hasLeft = whyRestoredElsewhere(core.ports.home?.standing(target)) !== null;
  if (rows?.kind === 'unknown' && !actor.isReplacingState && !hasLeft) {
    unread.push({ code: 'lease-row-unreadable', detail: rows.because });
  }
  if (route?.kind === 'unknown' && contract?.proxy === undefined) {
    unread.push({ code: 'route-unreadable', detail: route.because });
  }
  // An unreachable proxy is not an incident for a target that is down.
  if (admitted !== null && contract !== null && route !== null) unread.push(...routeTroubles(contract, route));
  if (process?.kind === 'unknown') unread.push({ code: 'incumbent-unseen', detail: process.because });
  if (managed?.kind === 'unknown') unread.push({ code: 'manager-unreachable', detail: managed.because });

  // The fresh site reading replaces the causes that the site watch reported earlier.
  const reported = [...core.incidents.causes(target)].filter(([code]) => !code.startsWith('site-'));
  const causes = new Map<Code, string>([...reported, ...actor.causes(), ...(site?.causes ?? [])]);
  const queued = await Promise.all(record.queue.slice(1).map((id) => core.journal.read('transaction', id)));
  const { waiting } = actor.restarts;
  const routed = admitted === null && sleepingArrivalOf(record) === null ? (site?.route ?? null) : contract;

  return {
    target,
    ...(routed === null ? {} : { url: urlOf(routed, podContractOf(plan?.launch) !== null) }),
    ...(plan?.health.kind === 'attended' && plan.health.probe.kind === 'process' && { hasNoCheck: true as const }),
    desired: desired?.value.desired ?? 'down',
    generation: desired?.generation ?? 0,
    admitted:
      admitted === null
        ? null
        : {
            incarnation: admitted.incarnation,
            release: admitted.release,
            build: admitted.build,
            revision: admitted.revision,
            ...imagesMarkOf(admitted),
            activation: admitted.document.activation,
            ...(process?.kind === 'seen' ? processesOf(process.value) : { processes: [] }),
            ...companions,
            admittedAt: isoAt(admitted.admittedAt),
          },
    ...(pods?.kind === 'seen' && { pods: pods.value }),
    ...downView(record),
    ...(record.waiting && {
      waiting: waitingView(record.waiting, await core.library.plan(record.waiting.subject.plan)),
    }),
    ...awayView(core, target, admitted === null ? null : plan),
    incarnations: incarnations(core, actor, admitted, process?.kind === 'absent' || silence !== null, now).map((one) =>
      one.role === 'admitted' && managed?.kind === 'seen' ? disagreeing(one, managed.value) : one,
    ),
    lease: rows === null ? null : leaseView(rows),
    ...serverView(plan?.state ?? null),
    ...filesView(plan),
    ...(plan?.state && { data: dataView({ target: record, dataVersion }, plan) }),
    route:
      route?.kind === 'seen' && contract !== null
        ? {
            endpoint: `${contract.listen.host}:${contract.listen.port}`,
            generation: route.value.generation,
            ...(route.value.prefixes === undefined ? {} : { prefixes: route.value.prefixes }),
            ...membersView(route.value.members),
            certificates: route.value.certificates.map(({ file, names, expiresAtMs }) => ({
              file,
              names,
              expiresAt: expiresAtMs === null ? null : new Date(expiresAtMs).toISOString(),
            })),
          }
        : null,
    ...(plan === null ? {} : driversView(ports, plan)),
    static: site?.view ?? null,
    rollout: admitted === null ? null : (plan?.rollout ?? null),
    asked: desired === null ? null : (askedCache.get(desired.value) ?? (await askedOf(core, desired.value))),
    ...(desired !== null && (failedCache.get(desired.value) ?? (await failedOf(core, desired.value)))),
    transaction:
      run === undefined
        ? null
        : {
            id: run.tx.id,
            kind: kindOf(run.tx),
            actor: run.tx.actor,
            phase: run.tx.state.phase,
            since: isoAt(run.tx.since),
            waitingOn: run.waiting === null ? null : noteOf(run.waiting, now),
            ...migrationView(run.tx.migration),
          },
    queued: queued
      .filter((one) => one !== null)
      .map(({ value }) => ({ transaction: value.id, actor: value.actor, since: isoAt(value.intakeAt) })),
    continuity: {
      streak: actor.restarts.streak,
      nextAttemptAt: waiting === null || waiting.attemptAtMs === null ? null : isoAtMs(waiting.attemptAtMs, now),
      ...(await lastFailureOf(core, actor)),
    },
    freezes: stops.freeze,
    hold: stops.hold,
    incidents: [
      ...[...causes].map(([code, detail]) => ({
        code,
        detail,
        since: isoAt(core.incidents.since(target, code) ?? now),
      })),
      ...unread
        .filter(({ code }) => !causes.has(code))
        .map((one) => ({ ...one, since: one.sinceMs === undefined ? isoAt(now) : isoAtMs(one.sinceMs, now) })),
    ].map(({ code, detail, since }) => ({
      code,
      subject: target,
      since,
      detail,
      remedy: core.incidents.remedyOf(target, code),
    })),
  };
}

function driversView(ports: FleetPorts, plan: Plan): Pick<TargetView, 'drivers'> {
  const { target, launch, route } = plan;
  if (launch.manager === undefined && route?.proxy === undefined && route?.firewall === undefined) return {};
  const can = capabilitiesFor(ports, target, route);
  const { holdsRequests, countsOpenRequests, identifiesMember } = can;
  const names = driverNamesOf(plan);
  const routeDriver = { name: names.route, holdsRequests, countsOpenRequests, identifiesMember };
  // A start through a process manager is refused unless the program gets its own control group.
  const provesAllProcessesGone = (launch.manager !== undefined && !podContractOf(launch)) || can.provesAllProcessesGone;
  return {
    drivers: {
      workload: { name: names.workload, provesAllProcessesGone },
      route: route === null ? null : routeDriver,
      firewall: route?.firewall === true,
    },
  };
}

function awayView({ ports }: EngineCore, target: string, admitted: Plan | null): Pick<TargetView, 'away'> {
  const home = ports.home?.standing(target);
  const away = admitted === null ? whyNotHome(target, home, false) : whyNotClaimed(target, home, admitted);
  return away === null ? {} : { away };
}

function downView(record: TargetRecord): Pick<TargetView, 'down'> {
  const { down } = record;
  if (down === undefined) return {};
  const { last, at, tenant: _, asleep: _asleep, ...by } = down;
  const asleep = sleepingArrivalOf(record) !== null && ({ asleep: true } as const);
  return { down: { ...by, ...asleep, since: isoAt(at), revision: (last ?? flipsOf(record)[0])?.revision ?? null } };
}

/** The steward whose freeze also applies: from the running deployment's plan, or else from the admitted plan (I8). */
export async function stewardOf(
  { library }: { readonly library: Pick<EngineCore['library'], 'anyPlan'> },
  tx: TransactionRecord | undefined,
  admitted: AnyPlan | null,
): Promise<Steward | null> {
  const subject = tx === undefined ? null : (candidateOf(tx)?.subject ?? null);
  const digest = subject?.plan ?? (tx !== undefined && 'plan' in tx.state ? tx.state.plan : null);
  const plan = digest === null ? null : await library.anyPlan(digest);
  return (plan ?? admitted)?.steward ?? null;
}

function leaseView(rows: Evidence<LeaseRows>): TargetView['lease'] {
  if (rows.kind !== 'seen') return null;
  const list = Object.values(rows.value);
  const highest = list.reduce((most, { epoch }) => Math.max(most, epoch), 0);
  const holder = list[0]?.activation ?? null;
  if (list.length === 0 || highest === 0) return { epoch: 0, activation: null, state: 'none' };
  if (holder === null || !list.every(({ activation }) => activation === holder)) {
    return { epoch: highest, activation: null, state: 'revoked' };
  }
  return { epoch: highest, activation: holder, state: 'held' };
}

/** Lists members that get no traffic from the proxy under `absent`, not `members` (I4). */
function membersView(members: readonly RouteMember[]): Pick<NonNullable<TargetView['route']>, 'members' | 'absent'> {
  const memberView = ({ incarnation, backend, socket }: RouteMember) => ({
    incarnation,
    backend: socket === undefined ? `${backend.host}:${backend.port}` : `unix:${socket}`,
  });
  const absent = members.flatMap((member) =>
    member.absent === undefined ? [] : [{ ...memberView(member), because: member.absent }],
  );
  return {
    members: members.filter((member) => member.absent === undefined).map(memberView),
    ...(absent.length === 0 ? {} : { absent }),
  };
}

function filesView(plan: Plan | null | undefined): Pick<TargetView, 'files'> {
  const files = plan && writersOfFiles(plan);
  return files ? { files } : {};
}

/** The view has one field for each kind of server, which is named after the kind. */
function serverView(state: Plan['state']): Pick<TargetView, ServerKind> {
  const server = serverStoreOf(state);
  if (state === null || server === undefined) return {};
  const { mayOverlap, hasFiles } = traitsOf(state);
  return { [server.kind]: { database: state.stateId, overlap: mayOverlap, hasFiles } };
}
