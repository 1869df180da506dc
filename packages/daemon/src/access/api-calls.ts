import { whySourceRevoked } from '@idunn/authority';
import {
  API_VERSION,
  type DoctorCheck,
  type FleetAnswer,
  type KeyAnswer,
  type TargetStatus,
  type Version,
} from '@idunn/client';
import {
  type AnyPlan,
  type Binding,
  boundJobsOf,
  explicitWaits,
  type Fleet,
  fleetOn,
  inputWarnings,
  isClusterBinding,
  isStaticPlan,
  longestHoldMs,
  runtimeHas,
  withRehearsalTime,
} from '@idunn/config';
import { isDigest, messageOf, ok, refusal, refused, STORE_FORMAT } from '@idunn/kernel';
import { ownInstallation } from '@idunn/kernel/helper';
import { peerOf, sharedRead } from '@idunn/kernel/ownership';
import { builderIdOf, loginOf } from '@idunn/release';
import type { CertificateService } from '../apps/certificates/wiring.ts';
import { ExecRegistry } from '../apps/exec/registry.ts';
import { runsAsRoot } from '../apps/exec/runs-as-root.ts';
import { createExecService } from '../apps/exec/service.ts';
import { proxyChecks, trafficChecks } from '../apps/routes/checks.ts';
import { requestCounts } from '../apps/routes/request-counts.ts';
import { routeParts } from '../apps/routes/wiring.ts';
import { secretParts } from '../apps/secrets.ts';
import type { DaemonSleep } from '../apps/sleep/wiring.ts';
import { upcoming } from '../apps/upcoming.ts';
import { variableParts } from '../apps/variables/variables.ts';
import { type DaemonContext, type DaemonHost, OBSERVER_TARGET } from '../core/context.ts';
import type { Drivers } from '../core/drivers.ts';
import { admitBindings } from '../core/fleet/admit-bindings.ts';
import { appStatus, coveredParts, previewStatus, serverStatus, sourceStatus } from '../core/fleet/apps.ts';
import { plannedPolicy } from '../core/fleet/planned-policy.ts';
import { createSigner, rotateSigner } from '../core/keys/signers.ts';
import { backupSettings } from '../data/backups/settings.ts';
import { checkBoundServer, postgresChecks } from '../data/postgres/server.ts';
import { authorizationParts, authorizerKeys } from '../deploy/authorizations.ts';
import { buildParts } from '../deploy/builds.ts';
import { createGraph } from '../deploy/graph/graph.ts';
import { graphViews } from '../deploy/graph/view.ts';
import { readLadder, runCommand } from '../deploy/ladder.ts';
import { pushParts } from '../deploy/pushes.ts';
import { packageTransfers } from '../deploy/registry/transfers.ts';
import { releaseParts } from '../deploy/releases.ts';
import { stopChanger } from '../deploy/stops.ts';
import { targetTrier } from '../deploy/try/try-target.ts';
import { untriedGuard } from '../deploy/try/untried.ts';
import { dossierAnswer } from '../deploy/verify/answer.ts';
import { admittedDossier, dossierOf, incarnationOf, servedLast } from '../deploy/verify/dossier.ts';
import { createVerifier } from '../deploy/verify/verify.ts';
import { clusterChecks } from '../hosts/clusters/views.ts';
import { attendedElsewhere, plannedUser } from '../hosts/machines/attended.ts';
import { combinationChecks } from '../hosts/machines/combinations-check.ts';
import { placesOfMachine, whyMachineRefuses } from '../hosts/machines/refusals.ts';
import { driverChecks } from '../hosts/trials.ts';
import { attendedByTarget } from '../monitoring/attendant/attended-view.ts';
import { forwardedCheck } from '../monitoring/forwarded-check.ts';
import { revisionOfLaunch } from '../monitoring/logs/whose-log.ts';
import { firstLink } from '../monitoring/observer/first-link.ts';
import { readerCheck } from '../monitoring/reader-check.ts';
import type { Telemetry } from '../monitoring/telemetry/wiring.ts';
import type { ApiParts } from './api/deps.ts';
import { historyParts } from './api/history.ts';
import { subjectsOf } from './api/ids.ts';
import { readIncidents } from './api/incidents.ts';
import { createRequesters } from './api/requester.ts';

/** The planner's warnings for each plan. They are not stored in the plan, but its preview shows them. */
const planWarnings = new WeakMap<AnyPlan, readonly string[]>();

/** Implements the API's calls over the drivers and the engine. */
export function apiParts(
  context: DaemonContext,
  drivers: Drivers,
  sleep: DaemonSleep,
  certificates: CertificateService,
  telemetry: Telemetry,
  isObserverCurrent: () => boolean,
): Omit<ApiParts, 'backups' | 'ending' | 'usage'> {
  const engine = sleep.waking();
  const { machine, fleet, store, keyring, directories } = context;
  const startedAt = new Date(machine.clock.wallMs()).toISOString();
  const { version, build } = ownInstallation();
  const { local } = drivers.hosts;
  const observerStarted = firstLink(drivers.link, machine);
  const helpers = async (): Promise<Pick<Version, 'helpers' | 'outdated'>> => {
    const router = await local.router.look();
    const observer = await engine.target(OBSERVER_TARGET);
    const attendant = await local.attendant.status();
    const isCurrent = {
      router: router.ok && !router.value.outdated,
      observer: isObserverCurrent(),
      attendant: attendant.kind === 'absent' || (attendant.kind === 'seen' && !attendant.value.outdated),
    };
    return {
      helpers: {
        routerPid: router.ok ? router.value.pid : null,
        observerPid: observer?.admitted?.processes[0]?.pid ?? null,
        attendantPid: attendant.kind === 'seen' ? attendant.value.pid : null,
      },
      outdated: Object.entries(isCurrent).flatMap(([name, is]) => (is ? [] : name)),
    };
  };
  const verify = createVerifier({
    store,
    engine,
    drivers,
    timers: machine.timers,
    machines: context.machines,
    async observerPublicKey() {
      const key = await keyring.signer(OBSERVER_TARGET);
      return key.ok ? key.value.record.publicKey : null;
    },
  });
  const hostOf = (target: string) => drivers.hosts.on(engine.machineOf(target));
  const secrets = secretParts(context);
  const releases = releaseParts(context, drivers, engine.releases);
  return {
    engine,
    sleep,
    clock: machine.clock,
    timers: machine.timers,
    printsStages: () => fleet.last.fleet.printsStages === true,
    batchSettings: () => fleet.last.fleet.daemon,
    requester: createRequesters({ peerOf, loginOf }),
    async runsAs(views) {
      const found: Record<string, NonNullable<TargetStatus['runsAs']>> = {};
      for (const { target, admitted, replicas } of views) {
        if (admitted === null || drivers.hosts.clusters.at(engine.machineOf(target)) !== null) continue;
        const runs =
          hostOf(target) === local
            ? await local.runsAs(admitted.activation)
            : plannedUser((await admittedDossier(store, target))?.plan);
        // Replicas share the target's users.
        if (runs !== null)
          found[target] = (replicas?.wanted ?? 1) > 1 ? { ...runs, separation: 'user-per-target' } : runs;
      }
      return found;
    },
    coveredParts: (app) => coveredParts(fleet.last.fleet, app),
    appOf: (target) => ({
      ...serverStatus(fleet.last.fleet, target),
      ...appStatus(fleet.last.fleet, target),
      ...previewStatus(fleet.last.fleet, target),
      ...sourceStatus(fleet.last.fleet, target),
    }),
    isRegional: (target) => fleet.last.fleet.bindings.get(target)?.binding.region !== undefined,
    isImage: (target) => fleet.last.fleet.bindings.get(target)?.binding.source.image !== undefined,
    subjectOf: (target, commit) => drivers.subjects.of(target, commit),
    async version() {
      return {
        schema: 'idunn.version/v1',
        api: API_VERSION,
        version,
        build,
        storeFormat: STORE_FORMAT,
        fleet: fleet.last.fleet.id,
        machine: machine.name,
        directory: fleet.directory,
        pid: process.pid,
        node: process.versions.node,
        startedAt,
        ...(await helpers()),
      };
    },
    async fleet(about) {
      const reading = await admitBindings(context, undefined, about);
      if (!reading.ok) return reading;
      const { fleet: now, faults, targets } = reading.value;
      const answer: FleetAnswer = {
        schema: 'idunn.fleet-view/v1',
        fleet: now.id,
        machine: machine.name,
        directory: fleet.directory,
        targets: [...targets],
        profiles: Object.fromEntries(Object.entries(now.profiles).map(([name, of]) => [name, [...of]])),
        faults: faults.map(({ file, line, column, message, text }) => ({ file, line, column, message, text })),
      };
      return ok(answer);
    },
    async plan(target, ref, signal, choices = {}) {
      const planned = await drivers.release.planAny({ target, choices, ...(ref === null ? {} : { ref }) }, signal);
      if (!planned.ok) return planned;
      planWarnings.set(planned.value.plan, planned.value.warnings ?? []);
      const revoked = whySourceRevoked(engine.releases, planned.value.plan);
      return revoked === null ? ok(planned.value.plan) : refused(revoked);
    },
    whyUntried: untriedGuard(context, drivers.release),
    waitsOf(plan) {
      if (isStaticPlan(plan)) return null;
      const bound = context.fleet.last.fleet.bindings.get(plan.target);
      const explicit = bound === undefined ? [] : explicitWaits(bound);
      const { route, rehearsal } = withRehearsalTime(plan, explicit);
      return { holdMs: route && longestHoldMs(route, explicit), rehearsalMs: rehearsal?.timeoutMs ?? null };
    },
    upcomingOf(plan) {
      if (isStaticPlan(plan)) return [];
      const bound = context.fleet.last.fleet.bindings.get(plan.target);
      const { schedule } = backupSettings(plan.target, bound?.binding);
      const jobs = plan.launch.jobs ?? (bound && boundJobsOf(bound.binding)) ?? [];
      return upcoming(jobs, schedule, context.machine.clock.wallMs());
    },
    warningsOf(plan) {
      const bound = context.fleet.last.fleet.bindings.get(plan.target);
      return bound === undefined ? [] : [...(planWarnings.get(plan) ?? inputWarnings(bound.binding, plan))];
    },
    policyOf: (plan) => plannedPolicy(context, plan),
    async outdatedPlan(target) {
      const [admitted, reading] = await Promise.all([admittedDossier(store, target), admitBindings(context, target)]);
      const bound = reading.ok ? reading.value.fleet.bindings.get(target)?.digest : undefined;
      return admitted === null || bound === admitted.plan.bindingDigest ? null : admitted.plan;
    },
    async release(digest) {
      if (!isDigest(digest)) return refused(refusal('subject-unknown', `${digest} is not a digest`));
      const incarnation = context.machines.entries().length === 0 ? null : await incarnationOf(store, digest);
      const plan = incarnation === null ? undefined : (await dossierOf(store, incarnation))?.plan;
      return drivers.hosts.on(plan?.machine ?? machine.name).release.installed(digest);
    },
    async dossier(of) {
      const incarnation = 'incarnation' in of ? of.incarnation : await incarnationOf(store, of.release);
      const found = incarnation === null ? null : await dossierOf(store, incarnation);
      return found === null ? null : dossierAnswer(found, drivers.hosts, machine.timers);
    },
    verify,
    subjectsOf: (digits) => subjectsOf(store, digits),
    ...historyParts(store, engine),
    incidents: async (options) => [...(await readIncidents(store, engine, options))],
    hasLadder: () => fleet.last.fleet.ladder !== undefined,
    ladder: sharedRead(async () => {
      const { ladder } = (await fleet.read()).fleet;
      return readLadder(ladder, machine.clock, (words) => runCommand(words, machine.account.environment));
    }),
    revisionOfLaunch: (activation) => revisionOfLaunch(context.store, activation),
    lastServedPlan: async (target) => (await servedLast(store, target))?.plan,
    logs: {
      tail: (target, ...asked) => hostOf(target).logs.tail(target, ...asked),
      list: (target) => hostOf(target).logs.list(target),
      read: (target, ...asked) => hostOf(target).logs.read(target, ...asked),
    },
    changeStop: stopChanger({
      state: directories.state,
      uid: machine.user.uid,
      clock: machine.clock,
      ids: machine.ids,
    }),
    execs: createExecService({
      registry: new ExecRegistry(store, machine.clock),
      ids: machine.ids,
      hosts: drivers.hosts,
      engine,
      keepAwake: (target) => sleep.keepAwake(target),
      admitted: (target) => admittedDossier(store, target),
      whyNot: async (plan) => whyMachineRefuses(context, plan, 'exec') ?? engine.whyStateGone(plan.target, plan.state),
      runsAsRoot: (plan, activation) => runsAsRoot(drivers.hosts, machine.user.uid, plan, activation),
      permit: (build) => engine.releases.permit(build),
      onFault: (fault) => context.log.error({ err: fault }, 'a command of idunn exec hit an internal error'),
    }),
    secrets,
    variables: variableParts(context, { ...releases, secrets, engine }, drivers.hosts.local.release),
    domains: { context, hosts: drivers.hosts },
    routes: routeParts(context, drivers),
    graph: createGraph(context, drivers.release, drivers.home),
    graphViews: graphViews(context, drivers, engine),
    pushes: pushParts(context, drivers.source),
    attended: async (only) => ({
      ...(await attendedElsewhere(context, drivers.hosts, engine, only)),
      ...(await attendedByTarget(local.attendant, machine.clock, only)),
    }),
    certificates,
    postgres: (target) => checkBoundServer(context, drivers.hosts, target),
    doctor: async () => [
      ...(await observerStarted().then(() => doctorChecks(context, drivers))),
      ...(await clusterChecks(context, drivers.hosts.clusters)),
      ...(await driverChecks(context, drivers.hosts)),
      ...(await proxyChecks(context, drivers.hosts)),
      ...(await postgresChecks(context, drivers.hosts)),
      ...(await certificates.doctor()),
      ...telemetry.doctor(),
    ],
    async keys() {
      const { keys, unreadable } = await keyring.list();
      const builder = builderIdOf({ fleet: context.fleet.last.fleet.id, machine: context.machine.name });
      const named = keys.map((key) => (key.name === 'authority' ? { ...key, builder } : key));
      return { keys: [...named, ...keysElsewhere(context), ...authorizerKeys(context)], unreadable };
    },
    createKey: (target) => createSigner(context, drivers.hosts, target),
    rotateKey: (target, requester) => rotateSigner(context, drivers.hosts, target, requester),
    ...authorizationParts(context, drivers.authorizations),
    ...buildParts(context, drivers, engine.releases),
    try: targetTrier(context, drivers, engine),
    transferPackage: packageTransfers(context, drivers, engine.releases),
    ...releases,
    requestCounts: () => requestCounts(local.router),
    metrics: telemetry.text,
    noteRefusal: telemetry.noteRefusal,
  };
}

/** The public keys of the signers that agents have created. */
const keysElsewhere = ({ machines }: DaemonContext): KeyAnswer[] =>
  machines.entries().flatMap(({ signers }) =>
    signers.map(({ target: name, keyId, publicKey, sinceMs }) => {
      return { name, purpose: 'service-signer', keyId, publicKey, createdAt: new Date(sinceMs).toISOString() };
    }),
  );

/** The doctor checks that only the daemon can run. */
async function doctorChecks(
  { store, machine, machines, directories, fleet }: DaemonContext,
  drivers: Drivers,
): Promise<DoctorCheck[]> {
  const history = await store.verifyHistory().then(
    (entries): DoctorCheck => good('record store', `checked at the start, and ${entries} entries of the history chain`),
    (error: unknown): DoctorCheck => ({
      check: 'record store',
      verdict: 'bad',
      detail: messageOf(error),
      remedy: `Keep a copy of ${directories.state} before anything else, then run idunn restore --fleet.`,
    }),
  );
  const { clock } = machine;
  const clocks = good(
    'clocks',
    `durations by the monotonic clock of boot ${clock.bootId}; the wall clock is only for display`,
  );
  const own = fleetOn(fleet.last.fleet, machine.name);
  const targetsWith = (has: (binding: Binding) => boolean): string[] =>
    [...own.bindings].flatMap(([target, { binding }]) => (has(binding) ? [target] : []));
  const { doctor } = drivers.hosts.local;
  const peer = drivers.link.peer();
  const observing: DoctorCheck =
    peer === null
      ? { check: 'observer', verdict: 'bad', detail: 'no observer is linked', remedy: 'Run idunn status observer.' }
      : good('observer', 'it is connected');
  return [
    history,
    clocks,
    ...(await trafficChecks({ fleet, machine }, drivers.hosts)),
    observing,
    await doctor.attendant(),
    ...(await doctor.sandboxes({
      building: targetsWith(({ runner }) => Object.values(runner).some(({ kind }) => kind === 'bubblewrap')),
      stateful: targetsWith(({ state }) => state !== undefined),
    })),
    await readerCheck(machine, fleet.last.fleet, drivers.source),
    forwardedCheck(own),
    separationCheck(machine, fleet.last.fleet),
    ...combinationChecks(fleet.last.fleet, (name) => placesOfMachine({ machines, fleet }, name)),
  ];
}

/** What a hostile program of one target can do to another, or to its own incumbent. */
function separationCheck({ name, user }: DaemonHost, { bindings }: Fleet): DoctorCheck {
  const check = 'user separation';
  const note = (detail: string, remedy: string): DoctorCheck => ({ check, verdict: 'note', detail, remedy });
  const all = 'Idunn protects against crashes and bugs, not against a hostile service';
  const without = [...bindings.values()]
    .map(({ binding }) => binding)
    .filter((binding) => !isClusterBinding(binding))
    .filter(({ workload }) => workload.user === undefined && !runtimeHas(workload, 'allocates-users'));
  const runBy = (who: string, isHere: boolean): string => {
    const targets = without.filter(({ node }) => (node === name) === isHere).map(({ target }) => target);
    return targets.length === 0 ? '' : `run by ${who}: ${targets.join(', ')}; `;
  };
  const rest = runBy('their agent’s user', false) + all;
  if (user.uid !== 0) {
    return note(
      `everything on this machine runs as ${user.name}; ${rest}`,
      'Run the daemon as root; docs/guides/isolation.md says what that adds.',
    );
  }
  if (without.length === 0) {
    return good(check, 'each service runs as a user of its own; root runs none of them');
  }
  return note(runBy('root', true) + rest, 'Name workload.user in the binding: docs/guides/isolation.md.');
}

const good = (check: string, detail: string): DoctorCheck => ({ check, verdict: 'good', detail, remedy: null });
