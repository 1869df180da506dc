import { type EngineApi, inSlices, MachineSilent, targetOf } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { ApiParts } from '../access/api/deps.ts';
import { EventLog } from '../access/api/event-log.ts';
import { maintenanceRoute } from '../access/api/fleet-history-route.ts';
import { atHome } from '../access/api/region-routes.ts';
import { apiServer } from '../access/api/server.ts';
import { type ReadTarget, readTargets } from '../access/api/status.ts';
import { apiParts } from '../access/api-calls.ts';
import { pageRoutes } from '../access/page/routes.ts';
import { listenForRole } from '../access/sockets.ts';
import { TenantSockets } from '../access/tenants/sockets.ts';
import { wireVisits } from '../access/visits/wiring.ts';
import { OpenAdoptions } from '../apps/adopt/open.ts';
import { Rehearsed } from '../apps/adopt/rehearsed.ts';
import { wireCertificates } from '../apps/certificates/wiring.ts';
import { previewSlot } from '../apps/previews/slot.ts';
import { createRemoval } from '../apps/removal/port.ts';
import { releaseIfDown } from '../apps/removal/release-state.ts';
import { endingParts } from '../apps/removal/wiring.ts';
import { firewallChecks, liveFirewallNotes } from '../apps/routes/firewall.ts';
import { Checkpoints } from '../apps/settings/checkpoints.ts';
import { wireSleep } from '../apps/sleep/wiring.ts';
import { tryToFollowImage } from '../apps/staging/image-name.ts';
import { watchProtection } from '../apps/staging/protection-watch.ts';
import { untriedSecretsWarning } from '../apps/variables/previous.ts';
import { followRollback } from '../apps/variables/rolled-back.ts';
import { wireBackups } from '../data/backups/wiring.ts';
import { openBucketKnowledge, withBootWait, withMarkers } from '../data/offsite/marker-ports.ts';
import { writeChecks, writeNotes } from '../data/writes.ts';
import { wireForge } from '../deploy/forge/wiring.ts';
import { Looks } from '../deploy/look/looks.ts';
import { announceWaiting } from '../deploy/look/unattended.ts';
import { noteCommit, wirePolling } from '../deploy/polling/wiring.ts';
import { triedCommits } from '../deploy/tried-commits.ts';
import { type DaemonWatches, wireWatching } from '../deploy/watch/wiring.ts';
import { Agents } from '../hosts/machines/agents.ts';
import { machineParts } from '../hosts/machines/wiring.ts';
import { ServiceMoves } from '../hosts/move/moves.ts';
import { RegionSlot } from '../hosts/region/slot.ts';
import { checkSecrets } from '../monitoring/notify/notifiers.ts';
import { type Notify, wireNotify } from '../monitoring/notify/wiring.ts';
import { observerKeeper } from '../monitoring/observer/deployer.ts';
import { selfConnection } from '../monitoring/observer/self-connection.ts';
import { productionChecks } from '../monitoring/production-checks.ts';
import { wireTelemetry } from '../monitoring/telemetry/wiring.ts';
import type { Sampler } from '../monitoring/usage/sampler.ts';
import { wireSampler, withRemediesOf } from '../monitoring/usage/wiring.ts';
import { fleetContainers } from '../projects/containers.ts';
import { followTags } from '../projects/followed-tags/wiring.ts';
import { watchOwnData } from '../projects/own-data.ts';
import { projectReader } from '../projects/status.ts';
import { wireWebsites } from '../projects/websites/wiring.ts';
import { projectWriteNotes } from '../projects/writes.ts';
import { type DaemonContext, OBSERVER_TARGET } from './context.ts';
import { createDrivers, type Drivers } from './drivers.ts';
import { wireEngine, wireStops } from './engine-wiring.ts';
import { BindingWatch } from './fleet/binding-watch.ts';
import { Policies } from './fleet/policies.ts';

export interface Daemon {
  readonly parts: ApiParts;
  /** Resumes unfinished transactions, starts the observer, and listens on the operator's socket. */
  start(): Promise<Outcome<'serving'>>;
  /** Stops serving and deciding. The router, the observer and the workloads keep running. */
  stop(): Promise<void>;
}

/** Connects the drivers, the engine and the API. Nothing here decides anything. `exit` ends the daemon. */
export async function wireDaemon(context: DaemonContext, exit: () => void = () => undefined): Promise<Outcome<Daemon>> {
  const secrets = await checkSecrets(context.fleet.last.fleet.notify, context.machine.user.uid);
  if (!secrets.ok) return secrets;
  // Open before the drivers, so that the agents have reconnected by the time the engine needs them.
  const agents = await Agents.open(context);
  if (!agents.ok) return agents;
  const serving = Promise.withResolvers<void>();
  const region: RegionSlot = new RegionSlot(() => ({
    context,
    drivers,
    engine,
    usage: () => sampler.current(),
    requester: (socket) => served.requester(socket),
    memberGate: async () =>
      (await import('../hosts/region/member-gate.ts')).memberGate(
        { ...context, api: server, parts: served },
        serving.promise,
      ),
    emit(event) {
      events.append(event);
      telemetry.hear(event);
    },
  }));
  const made = await createDrivers(context, agents.value, region);
  if (!made.ok) return made;
  const drivers: Drivers = made.value;
  const self = selfConnection({
    ...drivers,
    ...drivers.hosts.local,
    target: OBSERVER_TARGET,
    timers: context.machine.timers,
  });
  const rehearsed = new Rehearsed(context.machine.clock);
  const policies = new Policies(context);
  const bucket = await openBucketKnowledge(context);
  const { isRestoredElsewhere } = bucket;
  const freeze = withBootWait(await wireStops(context, () => bindings.missing), bucket.watch, context);
  const sleep = wireSleep(context, drivers, freeze, () => engine);
  const watching: DaemonWatches = wireWatching(
    context,
    drivers,
    () => served,
    (id) => tried.of(id),
  );
  const checkpoints = new Checkpoints(
    context,
    () => engine,
    (target) => {
      polling.look(target);
      return drivers.routeSettings.follow(target);
    },
  );
  const engine: EngineApi = await wireEngine(
    context,
    drivers,
    rehearsed,
    (activation) => self.hold(activation),
    {
      freeze,
      sleep: sleep.port,
      watch: withRemediesOf(() => sampler, watching.port),
      possibleCause: (plan, deployment) =>
        untriedSecretsWarning(context, plan, deployment, (name) => checkpoints.covers(plan.target, name)),
    },
    withMarkers(region.home, bucket.watch, context),
    policies,
    () => notify.hasListeners(),
    createRemoval(context, { ...drivers, isRestoredElsewhere, people: () => page }),
  ).then((made) => drivers.moves.guard(made));
  const moves = new ServiceMoves({ context, drivers, engine });
  const events = new EventLog(context.machine.ids.fresh('life'));
  const certificates = wireCertificates(context, drivers, engine);
  // A service that arrives asleep has no transaction, whose end would tell of its names.
  sleep.port.subscribe((target) => certificates.follow(target, false));
  const targets = (): Promise<ReadTarget[]> => readTargets(served);
  const listMachines = () => served.machines?.list();
  const sampler: Sampler = wireSampler(context, drivers, engine, sleep, (target) => watching.isActing(target));
  const websites = wireWebsites(context, drivers, engine);
  const ownData = watchOwnData(context, drivers.hosts, engine);
  const telemetry = wireTelemetry(context, {
    ...drivers,
    sampler,
    attendant: drivers.hosts.local.attendant,
    router: drivers.hosts.local.router,
    engine,
    certificates,
    region,
    targets,
    listMachines,
  });
  const keeper = observerKeeper({
    target: OBSERVER_TARGET,
    engine,
    clock: context.machine.clock,
    ids: context.machine.ids,
    timers: context.machine.timers,
    log: (text, refusal) => context.log.info({ part: 'observer', refusal }, text),
  });
  const tried = triedCommits(context.store, engine);
  const notify: Notify = await wireNotify(context, drivers, engine, tried);
  const backups = wireBackups(context, drivers, engine, sleep, bucket, notify.tellBackupWarnings);
  const bindings: BindingWatch = new BindingWatch(context, engine);
  const ending = endingParts({ isRestoredElsewhere, context, drivers, engine, keeper, region, exit });
  const release = (target: string): Promise<void> =>
    releaseIfDown(context.store, drivers, target).catch((err: unknown) => {
      if (!(err instanceof MachineSilent)) context.log.warn({ err, target }, 'the state could not be closed');
    });
  async function encryptPasswords(target: string): Promise<void> {
    // In a region, only the service's home edits its binding.
    const isHere = (await atHome(served, target, ok('known'))).ok;
    const done = isHere ? await served.variables.encryptPasswords(target) : null;
    if (done?.ok === false) context.log.warn({ target, refusal: done.refusal }, 'its passwords stay in its binding');
  }
  drivers.agents.onChange(() => drivers.routeSettings.sendMissed());
  const polling = wirePolling(context, drivers, () => served, watching.retryOf);
  const tags = await followTags(context, drivers, () => served, notify);
  const forge = wireForge(context, engine, tried);
  forge.onHint((service) => polling.look(service));
  const previews = previewSlot({ context, drivers }, () => served);
  const looks = new Looks({ context, hosts: drivers.hosts, api: () => served });
  const people = { ...notify, subjectOf: (target: string, commit: string) => drivers.subjects.of(target, commit) };
  /** If this fails, the target's next planning tries again, and is refused for the same cause. */
  async function followServed(target: string): Promise<void> {
    const saved = await followRollback(context, target).catch((err: unknown) => ({ ok: false, err }));
    if (!saved.ok) context.log.warn({ target, ...saved }, 'the binding still has variables that were rolled back');
    await tryToFollowImage(context, target);
  }
  const guardStagings = watchProtection(context, () => served);
  await inSlices(context.fleet.last.targets, followServed);
  engine.subscribe((event) => {
    watching.hear(event);
    looks.hear(event);
    announceWaiting(context, people, event).catch((err: unknown) => context.log.warn({ err }, 'nothing was announced'));
    tags.hear(event);
    if (event.event === 'outcome') void followServed(event.target);
    guardStagings(event);
    if (event.event === 'outcome') polling.look(event.target);
    if (event.event === 'outcome') void checkpoints.settle(event.target);
    if (event.event === 'outcome') void release(event.target);
    if (event.event === 'outcome') backups.discard(event.target, event.transaction);
    // A preview's route needs its settings before its first answer.
    const isPreview =
      event.event === 'queued' && context.fleet.last.fleet.bindings.get(event.target)?.binding.preview_of;
    if (event.event === 'outcome' || isPreview) void drivers.routeSettings.follow(targetOf(event.target));
    else if (event.event === 'queued') void drivers.routeSettings.followIfNew(event.target);
    if (event.event === 'outcome') sleep.look();
    bindings.hear(event);
    certificates.hear(event);
    if (event.event === 'outcome' && event.outcome === 'admitted') backups.uploader.deployed();
    if (event.event === 'outcome' && ['admitted', 'done'].includes(event.outcome)) backups.scheduler.look();
    tried.hear(event);
    noteCommit(context, tried, event);
    forge.hear(event);
    drivers.deploymentLogs.hear(event);
    notify.hear(event);
    events.append(event);
    // Do not count a wake from sleep as a restart, which could trigger an alert.
    if (event.event !== 'outcome' || event.outcome !== 'restored' || !sleep.isAsleep(event.target))
      telemetry.hear(event);
    keeper.hear(event);
    // The observer has just come up. Connect now, because all other targets wait for that link.
    if (event.event === 'outcome' && event.target === OBSERVER_TARGET) drivers.link.hurry();
    if (event.event !== 'progress') context.log.info({ event }, event.event);
  });
  const parts = {
    ...apiParts(context, drivers, sleep, certificates, telemetry, () => keeper.isCurrent()),
    backups: backups.parts,
    offsite: backups.offsite,
    usage: sampler,
    previews: previews.previews,
    deploymentLogs: drivers.deploymentLogs,
    projectOf: projectReader(context.store, fleetContainers(context, drivers.hosts, engine), { withImages: true }),
    writes: async (target: string, activation?: string) =>
      (await projectWriteNotes(context, fleetContainers(context, drivers.hosts, engine), target)) ??
      writeNotes(drivers.hosts.on(engine.machineOf(target)), context.machine.timers, target, activation),
    firewall: (target: string) => liveFirewallNotes(context, drivers.hosts, target),
    drafting: { context, drivers },
    markerOf: (target: string) => bucket.watch.markerOf(target),
    forge,
    ending,
  };
  const adoptions = new OpenAdoptions(context.directories.state, context.machine.timers, engine);
  const adopt: ApiParts['adopt'] = async (...asked) => {
    adoptions.sweep();
    return (await import('../apps/adopt/actions.ts')).act({ context, drivers, engine, rehearsed }, ...asked);
  };
  const tenants = new TenantSockets();
  const visits = wireVisits({ context, drivers });
  const doctor: ApiParts['doctor'] = async () => [
    ...(await parts.doctor()),
    ...((await sampler.machines?.doctor()) ?? []),
    ...(await tenants.doctor(context)),
    ...productionChecks(context.fleet.last.fleet, engine.incidents()),
    ...(await websites.doctor()),
    ...(await notify.doctor()),
    ...(await forge.doctor()),
    ...(await visits.doctor()),
    ...(await firewallChecks(context, drivers.hosts)),
    ...(await writeChecks(await targets(), parts.writes)),
  ];
  const machines = machineParts(context, drivers.agents, engine, drivers.hosts.clusters);
  const served: ApiParts = {
    ...parts,
    adopt,
    adoptions,
    observePorts: websites.observePorts,
    region,
    doctor,
    machines,
    moves,
    looks,
    polling,
    checkpoints,
    tags,
    watching: watching.parts,
  };
  const server = apiServer(served, events, context.log);
  notify.routes(server, parts);
  maintenanceRoute(server, parts, context.store, context.machine.clock);
  const page: ReturnType<typeof pageRoutes> = pageRoutes(server, parts, {
    store: context.store,
    secrets: context.secrets,
    ids: context.machine.ids,
    fleet: () => context.fleet.last.fleet,
    domain: { context, host: drivers.hosts.local, certificates },
    looks,
    webhook: (request, reply) => forge.receive(request, reply),
    onSessionEnd: visits.renew,
  });
  visits.routes(server, parts);
  forge.routes(server, served, () => page.origin());
  return ok({
    parts: served,
    async start() {
      const begunMs = context.machine.clock.monotonicMs();
      // Open the region first. The engine restarts dead services, so it must know which ones belong to this machine.
      await Promise.all([region.inTurn(() => region.open()), bucket.watch.start()]);
      await drivers.hosts.local.resumeTraffic();
      await backups.trials.load();
      await watching.load();
      await engine.start();
      await checkpoints.start();
      moves.start();
      sleep.start();
      sampler.start();
      websites.start();
      ownData.start();
      const tookMs = context.machine.clock.monotonicMs() - begunMs;
      context.log.info({ part: 'engine', tookMs }, 'took up what runs');
      drivers.hosts.local.beginAttending();
      void inSlices(context.fleet.last.targets, release);
      void inSlices(context.fleet.last.targets, (target) => drivers.routeSettings.follow(target));
      await parts.execs.recover();
      notify.start();
      await watching.start();
      bindings.start();
      await inSlices(context.fleet.last.targets, encryptPasswords);
      policies.start();
      await certificates.start();
      backups.scheduler.look();
      // A backup that is due waits for its machine.
      drivers.agents.onChange(() => backups.scheduler.look());
      const listening = await listenForRole(server, context.operatorSocket, context.machine.timers);
      if (!listening.ok) return listening;
      serving.resolve();
      await telemetry.start();
      const observer = await engine.target(OBSERVER_TARGET);
      if (observer?.admitted) self.hold(observer.admitted.activation);
      keeper.ensure();
      adoptions.sweep();
      await page.start();
      visits.renew();
      await tenants.open({ ...context, api: server, parts: served });
      for (const target of context.fleet.last.targets) polling.look(target);
      void tags.look();
      await previews.start();
      return ok('serving');
    },
    async stop() {
      moves.stop();
      await looks.stop();
      keeper.stop();
      forge.stop();
      bucket.watch.stop();
      await sleep.stop();
      await previews.stop();
      await notify.stop();
      self.stop();
      const backupsEnded = Promise.all([
        backups.scheduler.stop(),
        backups.trials.stop(),
        backups.uploader.stop(),
        drivers.hosts.local.endBackups(),
      ]);
      engine.releases.endWaits();
      await Promise.all([
        drivers.agents.close(),
        drivers.hosts.clusters.close(),
        server.close(),
        tenants.close(),
        visits.stop(),
        telemetry.stop(),
        sampler.stop(),
        websites.stop(),
        ownData.stop(),
        checkpoints.stop(),
      ]);
      adoptions.stop();
      await Promise.all([bindings.stop(), policies.stop(), polling.stop(), tags.stop(), watching.stop()]);
      await certificates.stop();
      await Promise.all([region.stop(), engine.stop()]);
      await backupsEnded;
      drivers.link.close();
      drivers.bootstrap.close();
      await drivers.hosts.local.close();
      await context.store.close();
    },
  });
}
