import { moment } from '@idunn/kernel';
import { decideBatch as decideBatchStep } from '../decisions/batches/batch.ts';
import { decide as decideStep } from '../decisions/decide.ts';
import { decideContinuity as decideContinuityStep } from '../decisions/restart/continuity.ts';
import type { IncidentCode } from '../model/incident-code.ts';
import { isFurther, targetOf } from '../model/replica-name.ts';
import { isCluster } from '../ports/capabilities.ts';
import {
  type EngineOptions,
  type EnginePorts,
  type FleetPorts,
  fleetPortsOf,
  machineFor,
} from '../ports/engine-ports.ts';
import type { StopReader } from '../ports/freeze-port.ts';
import { MachineSilent } from '../ports/machine-link.ts';
import { scaleOf } from '../records/scale.ts';
import { WHOLE_FLEET } from '../stops/record.ts';
import { TargetActor } from './actor/actor.ts';
import { takeUp, wakeActor } from './actor/adopt.ts';
import type { EngineApi, EngineEvent, IncidentEvent, TargetView } from './api.ts';
import { BatchRunner } from './batches/batch-runner.ts';
import type { EngineCore } from './core.ts';
import { portsOf } from './evidence/taken-ports.ts';
import { GraphReader } from './graph/graph-reader.ts';
import { inSlices } from './in-slices.ts';
import { DiskWatch } from './incidents/disk-watch.ts';
import { type Causes, IncidentTracker } from './incidents/incident-tracker.ts';
import { LinkWatch } from './incidents/link-watch.ts';
import { RouteWatch } from './incidents/route-watch.ts';
import { StopWatch } from './incidents/stop-watch.ts';
import { UnrecordedWatch } from './incidents/unrecorded-watch.ts';
import { VerdictWatch } from './incidents/verdict-watch.ts';
import { discardWaiting } from './intake/discard.ts';
import { submit } from './intake/submit.ts';
import { JobScheduler } from './jobs/job-scheduler.ts';
import { Journal } from './journal.ts';
import { Library } from './library.ts';
import { TargetMachines } from './machines/target-machines.ts';
import { tellQueued, waitBehind } from './queued-waits.ts';
import { MoveCoordinator } from './region/move-coordinator.ts';
import { troubleReporter } from './region/region-troubles.ts';
import { Collections } from './removal/collect.ts';
import { ReplicaEjection } from './replicas/ejection.ts';
import { ReplicaCoordinator } from './replicas/replica-coordinator.ts';
import { underTarget, withReplicas } from './replicas/replica-views.ts';
import { ReleaseCommands } from './revocation/release-commands.ts';
import { RolloutControl } from './rollout/rollout-control.ts';
import { transactionView } from './show.ts';
import { SiteWatch } from './site/site-watch.ts';
import { StateCheck } from './state/state-check.ts';
import { StateWatch } from './state/state-watch.ts';
import { Subscriptions } from './subscriptions.ts';
import { TrustWatch } from './trust/trust-watch.ts';
import { findTransaction, readSwitch, withFollowUp } from './views/find-transaction.ts';
import { servingTargets } from './views/serving.ts';
import { targetView } from './views/views.ts';

/**
 * The engine: load, decide, persist by compare-and-swap, act, observe, persist. Woken by commands, driver events,
 * presences and due times, per target; nothing scans.
 *
 * @example
 * const engine = createEngine(ports, { fleet: 'home', machine: 'local', observerTarget: 'observer', targets });
 * await engine.start();
 * await engine.submit({ kind: 'up', target: 'ghostlight', ref: null, operationId, actor: 'ada', tenant: 'local' });
 *
 * `decide` is replaceable for the simulator's broken variants only.
 */
export function createEngine(
  given: FleetPorts | EnginePorts,
  options: EngineOptions,
  decide: typeof decideStep = decideStep,
  decideContinuity: typeof decideContinuityStep = decideContinuityStep,
  decideBatch: typeof decideBatchStep = decideBatchStep,
): EngineApi {
  const actors = new Map<string, TargetActor>();
  const machines = new TargetMachines(fleetPortsOf(given, options.machine), {
    actors,
    met: (machine) => subscriptions.followMachine(machine),
    changed: machineChanged,
    barred: () => releases.barred,
  });
  const { ports } = machines;
  const journal = new Journal(ports.store);
  const library = new Library(journal, undefined, () => actors.size);
  const listeners = new Set<(event: EngineEvent) => void>();
  let stopped = false;

  const core: EngineCore = {
    ports,
    machines,
    journal,
    library,
    incidents: new IncidentTracker(
      ports,
      journal,
      (event) => core.emit(event),
      (fault) => core.fault(fault, 'incidents'),
      () => (typeof options.notifies === 'function' ? options.notifies() : (options.notifies ?? false)),
    ),
    disks: new DiskWatch(ports, () => {
      links.look();
      for (const actor of actors.values()) actor.wake();
    }),
    reader: { ports, options, journal, linkDown: () => subscriptions.linkDown, standing: () => verdicts.standing() },
    get stopped() {
      return stopped;
    },
    decide,
    decideContinuity,
    graph: { evidence: (tx, plan) => graph.evidence(tx, plan) },
    get releases() {
      return releases;
    },
    get trust() {
      return trust;
    },
    get states() {
      return states;
    },
    lookAtState: (target) => stateWatch.refresh(actors.get(target)),
    removing: (target, actor) => stops.removing(target, actor),
    fresh: () => ({
      activation: ports.ids.fresh('act'),
      nonce: ports.ids.fresh('nonce'),
      request: ports.ids.fresh('req'),
    }),
    emit: (event) => {
      for (const publicEvent of replicas.publicEvents(event)) for (const listener of listeners) listener(publicEvent);
      if (event.event === 'outcome') batches.changed(event.target);
      if (event.target !== null) tellQueued(core, actors.get(event.target), event);
    },
    fault: (fault, target) =>
      fault instanceof MachineSilent ? machines.named(fault.machine)?.missed() : options.onFault?.(fault, target),
    takenPorts: (except) =>
      [...actors.values()].filter(({ target }) => target !== except && !isInCluster(target)).flatMap(portsOf),
    building: (kind, target, work) =>
      kind === 'materialize' || kind === 'seal' ? collections.build(target, work) : work(),
    turned: (target) => {
      jobs.lookAt(actors.get(target));
      moves.turned(actors.get(target));
      releases.turned(target);
      graph.turned(targetOf(target));
      // Check for unhealthy replicas here too: the observer's verdict may have arrived before the records were read.
      ejection.look(targetOf(target));
    },
    jobsChanged: (target) => moves.changed(target),
    runningJobs: (target) => jobs.running(actors.get(target)),
    concluded: (target) => {
      if (!isRecorded(target)) core.incidents.forget(target);
      if (isFurther(target)) actors.get(targetOf(target))?.wake();
      routes.lookAt(actors.get(target));
      sites.lookAt(actors.get(target));
      void stateWatch.lookAt(actors.get(target));
      unrecorded.concluded(targetOf(target));
      trust.look(target);
      links.look();
      batches.changed(target);
      // Targets that depend on the observer wait for its admission.
      if (target === options.observerTarget) for (const actor of actors.values()) actor.wake();
      for (const machine of subscriptions.machines)
        collections.collectOn(machine, (fault) => core.fault(fault, target));
    },
  };

  const replicas = new ReplicaCoordinator(core, { actors, actorOf, submit: (command) => api.submit(command) });
  const releases: ReleaseCommands = new ReleaseCommands({
    core,
    actors,
    submit: (command) => api.submit(command),
    rollouts: () => rollouts,
  });
  const trust: TrustWatch = new TrustWatch(core, {
    actorsOf: (target) => replicas.actorsOf(target),
    takeOff: (target, stopRequest) => releases.takeOff(target, stopRequest),
  });
  const collections = new Collections(core, actors);
  const jobs = new JobScheduler(core);
  const batches = new BatchRunner(core, (command) => api.submit(command), decideBatch);
  const graph = new GraphReader(core, actors, replicas);
  const moves: MoveCoordinator = new MoveCoordinator(
    core,
    actorOf,
    (target) => collections.collectOn(ports.on(options.machine), (fault) => core.fault(fault, target)),
    (command) => api.submit(command),
  );
  const rollouts = new RolloutControl(core, actors);
  const routes = new RouteWatch(core, () => actors.values());
  const states: StateCheck = new StateCheck(core, actors);
  const stateWatch = new StateWatch(core, states);
  const sites = new SiteWatch(core);
  const unrecorded = new UnrecordedWatch(core, (target) => replicas.actorsOf(target));
  const verdicts = new VerdictWatch(core, () => actors.values());
  const observerActor = () => actors.get(options.observerTarget ?? '');
  const links = new LinkWatch(
    core,
    () => options.observerTarget === null || (observerActor()?.record?.value.admitted ?? null) !== null,
    () => observerActor()?.firstInQueue?.request.kind === 'up',
  );
  const stops = new StopWatch(core, (target) => {
    for (const actor of target === WHOLE_FLEET ? actors.values() : replicas.actorsOf(target)) {
      actor.wake();
      moves.changed(actor.target);
    }
  });
  const ejection = new ReplicaEjection(core, (target) => replicas.actorsOf(target));
  const subscriptions = new Subscriptions(core, { actors, replicas, routes, ejection, verdicts });

  /** An actor alone does not show that its target exists: a removed target keeps an idle actor for its name. */
  const isRecorded = (target: string): boolean => (actors.get(target)?.record ?? null) !== null;

  const isInCluster = (target: string): boolean => isCluster(machineFor(ports, target));

  function machineChanged(machine: string, hosted: readonly { target: string }[], anew: boolean): void {
    for (const { target } of hosted) wakeActor(core, actorOf(target), anew);
    verdicts.look();
    for (const { target } of anew ? hosted : []) routes.lookAt(actors.get(target));
    if (anew) ejection.resend();
    if (anew) unrecorded.heard(machine).catch((fault: unknown) => core.fault(fault, WHOLE_FLEET));
  }

  function actorOf(target: string): TargetActor {
    const existing = actors.get(target);
    if (existing !== undefined) return existing;
    const actor = new TargetActor(replicas.coreOf(target), target);
    actors.set(target, actor);
    subscriptions.follow(targetOf(target));
    return actor;
  }

  async function viewOf(target: string, survey?: StopReader): Promise<TargetView> {
    const replicaView = (name: string): Promise<TargetView> =>
      targetView(replicas.coreOf(name), actors.get(name) ?? null, name, survey);
    const first = { ...(await replicaView(target)), ...(await rollouts.atWork(target)) };
    const scale = scaleOf(actors.get(target)?.record?.value);
    const view = isInCluster(target) ? first : await withReplicas(first, scale, replicaView);
    const scheduled = await jobs.views(actors.get(target));
    return scheduled.length === 0 ? view : { ...view, jobs: scheduled };
  }

  const api: EngineApi = {
    withUnrecordedBuild: (target, work, machine) =>
      collections
        .build(target, work, machine)
        .finally(() =>
          collections.collectOn(ports.on(machine ?? options.machine), (fault) => core.fault(fault, target)),
        ),
    async start(): Promise<void> {
      await Promise.all([core.incidents.load(), jobs.load(), releases.registry.load()]);
      await batches.load();
      const [targets, continuityRecords] = await Promise.all([journal.all('target'), journal.all('continuity')]);
      const continuity = new Map(continuityRecords.map((stored) => [stored.value.target, stored]));
      const loaded = targets.map((target) => ({
        actor: actorOf(target.value.target),
        target,
        continuity: continuity.get(target.value.target) ?? null,
      }));
      await takeUp(core, loaded);

      ports.boundJobs?.subscribe(() => actors.forEach((actor) => jobs.lookAt(actor)));
      releases.start();
      trust.start(actors.keys());
      stops.start();
      routes.start();
      for (const { actor } of loaded) sites.lookAt(actor);
      for (const { actor } of loaded) void stateWatch.lookAt(actor);
      const observer = targets.find(({ value }) => value.target === options.observerTarget)?.value.admitted ?? null;
      links.start(observer !== null && observer.runningSince.bootId !== moment(ports.clock).bootId);
      core.disks?.start();
      verdicts.start();
      batches.start();
      for (const machine of ports.otherMachines?.() ?? [])
        machineChanged(machine, [], machines.named(machine)?.isResponsive ?? false);
      void unrecorded.start().catch((fault: unknown) => core.fault(fault, WHOLE_FLEET));
    },

    submit: (command) => submit({ core, actors, actorOf }, command),

    discard: (request) => discardWaiting(core, request).finally(() => actors.get(request.target)?.wake()),

    machineOf: (target) => ports.machineOf(targetOf(target)),

    stateVersion: () => journal.stateVersion(),

    async target(target) {
      const isKnown = (isRecorded(target) && !isFurther(target)) || options.targets().includes(target);
      return isKnown ? viewOf(target) : null;
    },

    async targets() {
      const names = [...new Set([...options.targets(), ...[...actors.keys()].filter(isRecorded)])].sort();
      const survey = await ports.freeze.survey?.();
      return inSlices(
        names.filter((name) => !isFurther(name)),
        (name) => viewOf(name, survey),
      );
    },

    async transaction(id) {
      const stored = await findTransaction(journal, id);
      if (stored === null) return null;
      const run = actors.get(stored.value.target)?.runs.get(stored.value.id);
      const behind =
        stored.value.state.phase === 'queued' && !stored.value.ended
          ? waitBehind(actors.get(stored.value.target))
          : null;
      const shown = transactionView(stored.value, run?.waiting ?? behind, moment(ports.clock));
      const view = { ...shown, ...(await readSwitch(journal, shown.id)) };
      return view.kind === 'restore' ? withFollowUp(journal, view) : view;
    },

    jobs: (target) => jobs.views(actors.get(target)),

    runJob: (request) => jobs.run(actors.get(request.target), request),

    incidents: () => core.incidents.all().map(underTarget),

    untold: () => core.incidents.untold().flatMap((event) => replicas.publicEvents(event) as IncidentEvent[]),

    noteTold: (incident, state) => core.incidents.told(incident, state),

    serving: () => servingTargets(core, actors.values()),

    reportBackups: (target, causes, unsure) => core.incidents.report(target, causes, 'backups', unsure),

    reportCauses: (target, source, causes, unsure) => core.incidents.report(target, causes, source, unsure),

    reportCertificates: (target, detail) =>
      core.incidents.report(target, soleCause('certificate-order-failed', detail), 'certificates'),

    reportAdoption: (target, detail) =>
      core.incidents.report(target, soleCause('adopt-interrupted', detail), 'adoption'),

    reportBinding: (target, detail) => core.incidents.report(target, soleCause('binding-missing', detail), 'binding'),

    reportRegion: troubleReporter(core.incidents),

    whyStateGone: (target, state) => states.whyNot(target, state),

    whyNotReady: (dependency) => graph.whyNotReady(dependency),
    relationsOf: (target) => graph.relationsOf(target),

    moves,

    releases,

    rollouts,

    batches,

    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },

    async stop() {
      stopped = true;
      machines.stop();
      for (const actor of actors.values()) actor.abortAll();
      moves.stop();
      releases.endWaits();
      trust.stop();
      routes.stop();
      sites.stop();
      stateWatch.stop();
      unrecorded.stop();
      links.stop();
      core.disks?.stop();
      verdicts.stop();
      await Promise.all([stops.stop(), jobs.stop(), batches.stop()]);
      await Promise.all([core.incidents.stop(), ...[...actors.values()].map((actor) => actor.settled())]);
    },
  };
  return api;
}

const soleCause = (code: IncidentCode, detail: string | null): Causes =>
  new Map(detail === null ? [] : [[code, detail]]);
