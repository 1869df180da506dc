import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { HomePort } from '@idunn/authority';
import {
  type BindingDocument,
  boundSecrets,
  buildsInContainers,
  type Fleet,
  faultsOf,
  fleetOn,
  isFromGit,
  plannedSecrets,
  type SecretGrant,
  serverStoreOf,
  sharedCredentialsOf,
  websitesOf,
} from '@idunn/config';
import {
  type BootstrapCorrelator,
  CommitSubjects,
  createBootstrapCorrelator,
  createObserverLink,
  type GitSource,
  type ObserverDriver,
  type Reading,
} from '@idunn/drivers';
import { type HostOptions, linuxSystem, openClusterHost, openHost, openLinuxRuntime, openSource } from '@idunn/host';
import { type Digest, type Outcome, ok, refusal, refused, SMALL_HEAP } from '@idunn/kernel';
import { bindProvider, MAX_ANCHOR_KEYS } from '@idunn/readiness';
import {
  type AuthorizationStore,
  accessTo,
  type BuildShelf,
  createAuthorizationStore,
  createBuildShelf,
  foldersInRoots,
  onlyService,
  type PackageSource,
  type ReleaseMover,
  type ReleaseService,
  stagesDirectory,
} from '@idunn/release';
import { alsoRefused, checkReadable, readSecret, whyUnset } from '@idunn/system';
import { whyDashboardName } from '../access/page/domain-record.ts';
import { whyNotHandedOver } from '../access/tenants/hand-over.ts';
import { serverAddressOf } from '../apps/domains/dns.ts';
import { generateSecrets } from '../apps/generated-secrets.ts';
import { planWithTemplate } from '../apps/project-binding/template.ts';
import { isRemoved } from '../apps/removal/records.ts';
import { firewallOf } from '../apps/routes/firewall.ts';
import { RouteSettingsKeeper } from '../apps/routes/settings.ts';
import { readWithSharedCredentials } from '../apps/shared/git.ts';
import { followImage } from '../apps/staging/image-name.ts';
import { keepingPromotion } from '../apps/staging/keep-promotion.ts';
import { fleetForRollback, followRollback } from '../apps/variables/rolled-back.ts';
import { withBuildSecrets } from '../deploy/build-secrets.ts';
import { running } from '../deploy/graph/admitted.ts';
import { imagesOn } from '../deploy/registry/images.ts';
import { packagesOn } from '../deploy/registry/packages.ts';
import { revocationFile } from '../deploy/revocations.ts';
import { admittedOf } from '../deploy/verify/dossier.ts';
import { admitDrivers } from '../hosts/admit-drivers.ts';
import { checkPlanInCluster } from '../hosts/clusters/check-plan.ts';
import { Clusters } from '../hosts/clusters/clusters.ts';
import { MACHINE } from '../hosts/machine.ts';
import type { Agents } from '../hosts/machines/agents.ts';
import { createHosts, type Hosts } from '../hosts/machines/hosts.ts';
import { machineForPlanning } from '../hosts/machines/projects.ts';
import { MoveStore } from '../hosts/move/move-store.ts';
import { DeploymentLogs } from '../monitoring/logs/deployment-logs.ts';
import { whoseLog } from '../monitoring/logs/whose-log.ts';
import { assembleObserver } from '../monitoring/observer/installed-program.ts';
import { UsageStore } from '../monitoring/usage/store.ts';
import { withCarriedCertificates } from './carried-certificates.ts';
import { type DaemonContext, OBSERVER_TARGET, observerSockets, observerStore, presenceSocket } from './context.ts';
import { admitBindings } from './fleet/admit-bindings.ts';
import { retireSigners } from './keys/retirement.ts';

/** The drivers for all external systems that the daemon uses. */
export interface Drivers {
  readonly hosts: Hosts;
  /** The connections to the agents. Only `machines/` uses them; all others ask `hosts`. */
  readonly agents: Agents;
  readonly release: ReleaseService;
  readonly mover: () => Promise<ReleaseMover>;
  /** Reads a secret as a launch would. */
  readonly readSecret: (secret: SecretGrant) => Promise<Outcome<Buffer>>;
  readonly source: GitSource;
  readonly subjects: CommitSubjects;
  readonly deploymentLogs: DeploymentLogs;
  readonly moves: MoveStore;
  readonly usage: UsageStore;
  readonly authorizations: AuthorizationStore;
  readonly builds: BuildShelf;
  readonly packages: PackageSource;
  readonly routeSettings: RouteSettingsKeeper;
  readonly home: HomePort;
  readonly link: ObserverDriver;
  readonly bootstrap: BootstrapCorrelator;
}

/** What the drivers call in the region. It does nothing on a machine that is in none. */
interface RegionHooks {
  readonly home: HomePort;
  sendImages(sealed: Digest, ...seal: Parameters<ReleaseService['seal']>): Promise<void>;
}

/** Opens this machine's host, and creates the drivers of the fleet. Starts the router if none runs. */
export async function createDrivers(
  context: DaemonContext,
  agents: Agents,
  region: RegionHooks,
): Promise<Outcome<Drivers>> {
  const { home } = region;
  const { machine, directories, fleet, keyring, authority } = context;
  const { clock, timers, ids } = machine;
  const { id } = fleet.last.fleet;
  const audience = { fleet: id, machine: machine.name };
  const system = linuxSystem(machine.account.environment);
  const git = system.findProgram('git');
  const lacksGit = (bound?: BindingDocument): boolean =>
    git === null && bound !== undefined && isFromGit(bound.binding.source);
  if ([...fleet.last.fleet.bindings.values()].some(lacksGit)) return gitMissing();
  const observerProgram = await assembleObserver(directories.cache);
  if (!observerProgram.ok) return observerProgram;
  await admitBindings(context);
  const observerKey = await keyring.admit(OBSERVER_TARGET);
  if (!observerKey.ok) return observerKey;
  const { keyId, publicKey } = observerKey.value.record;
  const sockets = observerSockets(directories);
  const stages = stagesDirectory(directories.cache);

  // Secrets and routes from a region's packages are read from disk, so a service can restart before the region is up.
  const packaged = async () =>
    fleet.last.fleet.region === undefined ? null : (await import('@idunn/replication/packages')).packagedIn(context);
  const carried = async (secret: SecretGrant) => (await (await packaged())?.secret(secret)) ?? null;
  const secretStore = { ...context.secrets, read: readWithSharedCredentials(context) };
  const secrets = { secretStore, home: machine.account.home, timers, carried };
  const reading = (): Reading => ({ uid: machine.user.uid, ...fleet.last.fleet.source });
  const subjects = new CommitSubjects(join(directories.cache, 'subjects'));
  const source = await openSource(system, {
    directories,
    secrets,
    subjects,
    clock,
    reading,
    access(target, origin) {
      const bound = fleet.last.fleet.bindings.get(target);
      return bound === undefined ? null : accessTo(bound.binding, origin);
    },
  });
  const authorizations = createAuthorizationStore({ store: context.store, clock, fleet: id });

  const builds = createBuildShelf({
    directory: join(directories.cache, 'builds'),
    releases: directories.releases,
    stages,
    key: authority.signingKey,
    ids,
  });
  const moves = await MoveStore.open(context);
  const packages = packagesOn(context);
  const planning: HostOptions['release'] = {
    packages,
    images: imagesOn(context, secrets, subjects),
    fleet: () => fleet.last.fleet,
    source,
    authorizations,
    builds,
    async served(target) {
      // A service that is down moves without an admission, so the records may name an older release.
      const moved = await (await packaged())?.latest(target);
      return moved && (await admittedOf(context.store, target)) === null ? moved : moves.builtLast(target);
    },
    isRemoved: (target) => isRemoved(context.store, target),
    whyNotHandedOver: (binding) => whyNotHandedOver(context.store, binding),
    isRevoked: async (build) => existsSync(revocationFile(directories.releases, build)),
    firewall: (plan) => firewallOf(context, hosts, plan),
    bindProvider: async (target, need) => bindProvider(target, need, (await running(context, home, [target])).nodes),
    otherMachine: (name) => machineForPlanning(context, agents, source, name),
    machineFacts: {
      carried: async (target) => (await (await packaged())?.secretNames(target)) ?? [],
    },
    installed: [
      {
        target: OBSERVER_TARGET,
        ...observerProgram.value,
        interpreter: process.execPath,
        args: ['--store', observerStore(directories), '--sockets', sockets],
        environment: { ...SMALL_HEAP, NODE_OPTIONS: '--max-semi-space-size=1' },
      },
    ],
  };
  const options: HostOptions = {
    fleet: id,
    machine: machine.name,
    name: id,
    directories,
    uid: machine.user.uid,
    environment: machine.account.environment,
    key: authority,
    keyring,
    secrets,
    release: planning,
    settings: () => fleet.last.fleet,
    settingsFile: 'fleet.toml',
    hidden: () => hiddenFromSteps(fleet.last.fleet),
    observerEndpoint: (target) =>
      target === OBSERVER_TARGET ? null : { socket: presenceSocket(directories), keyId, publicKey },
    attendantSocket: join(directories.runtime, 'attendant.sock'),
    whoseLog: whoseLog(context.store),
    log: (part, text) => context.log.info({ part }, text),
    warn: (part, text, target) => context.log.warn({ part, target }, text),
    clock,
    timers,
    ids,
  };
  const host = await openHost(options, openLinuxRuntime);
  const runners = [...fleet.last.fleet.bindings.values()].map(({ binding }) => binding.runner);
  if (runners.some(buildsInContainers)) host.endLeftoverBuilds();
  const local = host.release;
  /** Adds the secrets that the next attempt would be refused for. */
  async function withUnset<T>(why: Outcome<T>, { target }: { readonly target: string }): Promise<Outcome<T>> {
    const binding = fleet.last.fleet.bindings.get(target)?.binding;
    if (binding === undefined || binding.region !== undefined) return why;
    // No deployment needs the forge's token.
    const needed = boundSecrets({ ...binding, forge: undefined });
    const shared = sharedCredentialsOf(binding.source).map(({ secret }) => secret);
    const asked = needed.filter(({ name }) => binding.secret[name]?.generate !== true && !shared.includes(name));
    return alsoRefused(why, await whyUnset(target, asked, secrets, serverStoreOf(binding.state)));
  }
  // Reloads the bindings first, so that the plan uses the files as they are now.
  const checkedPlan: typeof local.planAny = async (request, signal) => {
    const admitted = await admitBindings(context, request.target);
    if (lacksGit(fleet.last.fleet.bindings.get(request.target))) return gitMissing();
    const planned = admitted.ok ? await local.planAny(request, signal) : admitted;
    if (!planned.ok) return faultsOf(planned.refusal).length > 0 ? withUnset(planned, request) : planned;
    const { plan } = planned.value;
    // A trial makes up the program's secrets. Its build is reused, and so needs the real ones.
    if (request.trial !== undefined) {
      const generated = await generateSecrets(context, plan.target, plannedSecrets({ runners: plan.runners }));
      return generated.ok ? planned : generated;
    }
    const taken = await whyDashboardName(
      context.store,
      websitesOf(plan.route).flatMap(({ names }) => names),
    );
    if (taken !== null) return taken;
    const pinned = clusters.whyPinned(plan.machine);
    if (pinned !== null) return refused(pinned);
    const cluster = request.retained === undefined ? clusters.at(plan.machine) : null;
    const checked = cluster && (await checkPlanInCluster(context.store, cluster, plan));
    if (checked?.ok === false) return checked;
    const usable = await admitDrivers(context, hosts.on(plan.machine), plan, request.retained === undefined);
    if (!usable.ok) return withUnset(usable, request);
    // An agent has checked its secrets when it accepted the plan.
    if (!hosts.hasFilesHere(plan.machine)) return planned;
    // A retained release is not built again.
    const needed = request.retained === undefined ? plannedSecrets(plan) : (plan.launch?.secrets ?? []);
    const generated = await generateSecrets(context, plan.target, needed);
    if (!generated.ok) return generated;
    const readable = await checkReadable(plan.target, needed, secrets, 'state' in plan ? plan.state : null);
    return readable.ok ? planned : readable;
  };
  const planAny: typeof local.planAny = async (request, signal) => {
    const ahead = moves.planAhead(request);
    if (ahead !== undefined) return ok(ahead);
    // After a crash, or behind a refused promotion in the queue, the binding may still name that promotion's image.
    const followed = request.retained === undefined ? await followImage(context, request.target) : ok(null);
    if (!followed.ok) return followed;
    // The same holds for the variables that a rollback has undone. A further rollback brings its own.
    const saved = await followRollback(context, request.target);
    if (!saved.ok && request.retained === undefined) return saved;
    const retained = request.retained?.plan;
    const judging = retained?.launch === undefined ? undefined : await fleetForRollback(context, retained);
    const planned = await planWithTemplate(
      context,
      request.target,
      () => checkedPlan({ ...moves.pinned(request), ...(judging && { fleet: judging }) }, signal),
      (binding) => serverAddressOf(hosts, binding),
    );
    if (!planned.ok || request.retained !== undefined) return planned;
    const plan = await withBuildSecrets(context, planned.value.plan, (secret) => readSecret(secret, secrets));
    return plan.ok ? ok({ ...planned.value, plan: await keepingPromotion(context.store, plan.value) }) : plan;
  };
  const release: ReleaseService = {
    ...local,
    planAny,
    plan: async (request, signal) => onlyService(await planAny(request, signal)),
    async head(binding, signal) {
      if (binding.source.image === undefined) return local.head(binding, signal);
      // Polling must not take the tag of a promotion that has just been refused.
      const followed = await followImage(context, binding.target);
      const current = context.fleet.last.fleet.bindings.get(binding.target)?.binding ?? binding;
      return followed.ok ? local.head(current, signal) : followed;
    },
    async seal(plan, signal, progress) {
      const sealed = await local.seal(plan, signal, progress);
      if (sealed.ok) await region.sendImages(sealed.value.release, plan, signal, progress);
      return sealed;
    },
    async collect(keep, before) {
      await retireSigners(context, machine.name, host.keys);
      await local.collect(keep, async (one, sealed) => {
        if ((await (await packaged())?.keeps(one)) === true) return false;
        return before?.(one, sealed) ?? true;
      });
    },
  };
  const routing = await host.router.start();
  if (!routing.ok) return routing;
  const routed = withCarriedCertificates(host, async (target, route) => (await packaged())?.route(target, route));
  const clusters: Clusters = new Clusters(context, (name, settings, isInUse) =>
    openClusterHost({ host: options, name, settings, isInUse }, hosts.local),
  );
  const hosts: Hosts = createHosts(
    context,
    agents,
    clusters,
    { ...host, release, ...routed },
    { packages, source, builds },
  );
  await clusters.follow();
  fleet.afterRead(() => clusters.follow());
  const link = createObserverLink({
    socket: join(sockets, 'link.sock'),
    audience,
    authority: authority.signingKey,
    observerPublicKey: publicKey,
    anchors: (target) => [...keyring.anchors(target), ...context.machines.signersOf(target)].slice(0, MAX_ANCHOR_KEYS),
    clock,
    timers,
    ids,
    log: (text) => context.log.info({ part: 'observer-link' }, text),
  });
  const bootstrap = await createBootstrapCorrelator({
    target: OBSERVER_TARGET,
    audience,
    anchors: [{ keyId, publicKey }],
    store: context.store,
    clock,
    timers,
  });
  const parts = {
    hosts,
    agents,
    release,
    mover: host.region.mover,
    readSecret: (secret: SecretGrant) => readSecret(secret, secrets),
    source,
    subjects,
    authorizations,
    builds,
    packages,
    deploymentLogs: new DeploymentLogs(join(directories.state, 'deployment-logs'), (err) =>
      context.log.warn({ err }, 'the log of a deployment could not be written'),
    ),
    usage: new UsageStore(join(directories.state, 'usage'), (err) =>
      context.log.warn({ err, part: 'usage' }, 'the history of a service could not be written or read'),
    ),
    home,
    moves,
    routeSettings: new RouteSettingsKeeper(context, hosts, home),
    link,
    bootstrap,
  };
  return ok(parts);
}

/** Paths that no runner's mount may expose (I11): Idunn's files, every target's state, secret files and kubeconfigs. */
export function hiddenFromSteps(fleet: Fleet): readonly string[] {
  const { root, directories, bindings } = fleetOn(fleet, MACHINE);
  const bound = [...bindings.values()].flatMap(({ binding: { state, secret } }) => [
    ...(state === undefined ? [] : [state.root]),
    ...Object.values(secret).flatMap(({ file }) => file ?? []),
  ]);
  const kubeconfigs = [...(fleet.clusters?.values() ?? [])].map(({ kubeconfig }) => kubeconfig);
  return [root, ...Object.values(directories), ...foldersInRoots(directories.releases), ...bound, ...kubeconfigs];
}

const gitMissing = (): Outcome<never> =>
  refused(
    refusal('program-missing', 'The program git is not in any directory of PATH.', {
      remedy: 'Install git, for example with apt-get install git.',
    }),
  );
