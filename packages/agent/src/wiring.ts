import { homedir } from 'node:os';
import { type AnyPlan, dockerConfigOf, isStaticPlan, plannedSecrets } from '@idunn/config';
import { type HostOptions, type LinuxDrivers, openHost, secretsOfProjects } from '@idunn/host';
import { type KeyFile, type Outcome, ok, ownUser, type Refusal, refusal, refused } from '@idunn/kernel';
import { type AgentPorts, servePorts, type Welcome } from '@idunn/machine';
import { foldersInRoots, localPackages, type ReleasePort } from '@idunn/release';
import { checkReadable, type Keyring } from '@idunn/system';
import { authorizedHost, createAuthorizer } from './authorizer.ts';
import { Grants, holds } from './grants.ts';
import { type AgentEnrolment, type AgentHome, nameOf } from './home.ts';
import { logPages } from './log-pages.ts';
import { powersOfFeature } from './powers.ts';
import { presenceListeners } from './presence.ts';
import { projectPorts } from './projects/setup.ts';
import { migrationsWithinGrants, stopsWithinGrants } from './projects/withdrawn.ts';
import { receiveSecrets } from './secrets.ts';
import { setupPort } from './setup.ts';
import { frozenSource } from './source.ts';
import { toolPorts } from './tools.ts';
import { createTransfers, type TransferHost } from './transfers.ts';

interface Standing {
  readonly enrolment: AgentEnrolment;
  readonly keyring: Keyring;
  readonly key: KeyFile;
  readonly log: (part: string, text: string) => void;
}

/** The calls that are written to the agent's log for the machine's owner. */
const LOGGED: ReadonlySet<string> = new Set([
  'release.seal',
  'workload.start',
  'workload.stop',
  'workload.stopKept',
  'workload.removeStopped',
  'upkeep.removeState',
  'exec.start',
  'looks.start',
  'backups.read',
  'backups.write',
  'backups.upload',
  'backups.copyPath',
  'changes.cut',
  'changes.apply',
  'certificates.send',
  'forwarding.accept',
  'forwarding.pass',
  'backups.tryOut',
  'site.flip',
  'restore.replace',
  'migration.run',
  'migration.moveIn',
  'transfers.upload',
  'transfers.download',
  'transfers.image',
  'transfers.scrubbed',
]);

/** Leaves out a line that repeats the one before it. */
function onChange(log: Standing['log']): Standing['log'] {
  let last = '';
  return (part, text) => {
    if (text !== last) log(part, text);
    last = text;
  };
}

const noFleet = (): never => {
  throw new TypeError('an agent has no bindings');
};

/** Opens the host, serves it behind the authorizer, and takes over the programs that run. */
export async function wireAgent(home: AgentHome, { enrolment, keyring, key, log }: Standing) {
  const { config, directories, system, environment, clock, timers, ids } = home;
  const { fleet, machine } = enrolment;
  const received = receiveSecrets(key);
  const secrets = { secretStore: received.store, home: homedir(), timers };
  const presence = presenceListeners(
    home,
    (socket) => callee.acceptPresence(socket),
    (text) => log('agent', text),
  );
  let welcome: Welcome | null = null;

  // Load each target's signers now, because the channels know only loaded signers.
  for (const { name, purpose } of (await keyring.list()).keys) {
    if (purpose === 'service-signer' && !name.includes('~')) await keyring.signer(name);
  }
  const dockerConfig = dockerConfigOf({ environment, home: secrets.home });
  const source = await frozenSource(home, machine, secrets);
  const installed: ReleasePort['installed'] = (release) => host.release.installed(release);
  const transfers = createTransfers(home, {
    machine,
    key: key.signingKey,
    git: source,
    installed,
    host: (): TransferHost => host,
  });
  const options: HostOptions = {
    fleet,
    machine,
    directories,
    environment,
    key,
    secrets,
    log,
    clock,
    timers,
    ids,
    name: nameOf(enrolment),
    uid: ownUser().uid,
    keyring: withRejoinRemedy(keyring, machine),
    release: {
      buildsOnly: true,
      fleet: noFleet,
      source,
      builds: transfers.builds,
      served: transfers.served,
      packages: localPackages({ fleet: noFleet, directories, clock }, async (repository, access, signal) => {
        const { openRegistry } = await import('@idunn/drivers/registry');
        const settings = config.read().granted.registry;
        return openRegistry({ repository, access, signal, dockerConfig, settings }, timers);
      }),
    },
    settings() {
      const { containers, nomad, checker, haproxy, nginx, registry } = config.read().granted;
      return {
        ...(haproxy && { haproxy }),
        ...(nginx && { nginx }),
        ...(containers && { containers }),
        ...(registry && { registry }),
        ...(nomad && { nomad }),
        ...(checker && { checkers: checker }),
      };
    },
    settingsFile: `${config.file} on ${machine}`,
    hidden: () => [config.file, home.directory, ...foldersInRoots(directories.releases)],
    observerEndpoint(_target, activation) {
      if (welcome === null) throw new TypeError('an activation is minted only in a session');
      return { socket: presence.pathOf(activation), ...welcome.observer };
    },
    attendantSocket: system.socketPath(directories.runtime, 'attendant'),
    warn: log,
  };
  const host = await openHost(options, (context) => system.drivers(context));
  const { workload, attendant, logs, upkeep, teardown } = host;
  const [logLink, logRefusal] = [onChange(log), onChange(log)];
  attendant.link.onStanding(() => logLink('attendant', `its link is ${attendant.link.standing().kind}`));
  for (const [target, values] of await secretsOfProjects(home, host)) received.recall(target, values);
  const running = await watchLaunched(workload, log);
  host.beginAttending();
  host.endProjectExecs().catch((fault: unknown) => log('exec', String(fault)));
  await host.resumeTraffic();
  if (config.read().granted.powers.includes('containers')) host.endLeftoverBuilds();

  async function accepts(plan: AnyPlan): Promise<Outcome<'accepted'>> {
    if (plan.package === undefined && system.findProgram('git') === null) {
      const remedy = `Install git on ${machine}, and start its agent again.`;
      return refused(refusal('program-missing', `The agent of ${machine} finds no git in its PATH.`, { remedy }));
    }
    const fits = isStaticPlan(plan) ? null : host.accepts(plan);
    if (fits?.ok === false) return fits;
    const readable = await checkReadable(
      plan.target,
      plannedSecrets(plan),
      secrets,
      'state' in plan ? plan.state : null,
    );
    return readable.ok ? ok('accepted') : readable;
  }

  const context = { ...home, machine, wasGranted: (target: string) => keyring.anchors(target).length > 0 };
  const logWhy = (why: Refusal): void => logRefusal('refused', `${why.reason} ${why.remedy}`);
  const authorized = authorizedHost(context, host.facts, (one) => keyring.admit(one));
  const forgetDraft = (target: string): Promise<unknown> =>
    source.forgetPushed(target, new AbortController().signal).finally(() => received.forget(target));
  const grantedOf = <Place extends { readonly path: string }>(places: readonly Place[]): Place[] => {
    const grants = new Grants(home);
    return places.filter(({ path }) => grants.hasPath(path));
  };
  const { containers, ...onEverySystem } = host;
  const ports: AgentPorts = {
    ...onEverySystem,
    ...(system.platform === 'linux' && { secrets: received.port, ...projectPorts(home, machine, host, forgetDraft) }),
    ...(system.platform === 'linux' && { setup: setupPort(home, machine), ...toolPorts(host, machine) }),
    ...(host.migration && { migration: migrationsWithinGrants(home, host.migration) }),
    workload: {
      ...workload,
      ...stopsWithinGrants(home, machine, workload),
      start: (request) => presence.open(request.activation.activation).then(() => workload.start(request)),
      retire: (target, activation) => workload.retire(target, activation).then(() => presence.close(activation)),
    },
    release: { ...host.release, accepts },
    transfers: transfers.port,
    host: {
      async look(asked) {
        const facts = await authorized.look(asked);
        if (facts.ungranted !== undefined) logWhy(facts.ungranted);
        return facts;
      },
    },
    upkeep: {
      ...upkeep,
      // `sealedAtMs` comes from the daemon's clock, which may be behind, so the seal could seem older than the key.
      // Raising the time is safe, because the agent has one key for all its life.
      audit: (target, { sealedAtMs, ...asked }, signal) =>
        upkeep.audit(target, { ...asked, sealedAtMs: Math.max(sealedAtMs, Date.parse(key.record.notBefore)) }, signal),
      ...(upkeep.tryDriver && { tryDriver: ifGranted(home, machine, upkeep.tryDriver) }),
      logs: (target) => logs.list(target),
      removeFiles: (...asked) => upkeep.removeFiles(...asked).finally(() => received.forget(asked[0])),
      logPage: logPages(logs, timers),
      disks: async (targets, bound, signal) => (await upkeep.disks?.(targets, grantedOf(bound), signal)) ?? [],
      diskUse: async (targets, bound, signal) => (await upkeep.diskUse?.(targets, grantedOf(bound), signal)) ?? [],
      async realPaths(target, paths) {
        const grants = new Grants(home);
        const isTold = (path = ''): boolean =>
          grants.hasProgram(path) || grants.hasPath(path) || holds(directories.releases, path);
        return (await upkeep.realPaths(target, paths)).map((real, at) => (isTold(paths[at]) ? real : null));
      },
    },
  };
  const authorize = createAuthorizer(context);
  const callee = servePorts(ports, {
    clock,
    timers,
    async authorize(call) {
      const why = await authorize(call);
      if (why !== null) logWhy(why);
      else if (LOGGED.has(call.method)) log('request', [call.method, call.target, call.activation].join(' ').trim());
      return why;
    },
    welcomed(given) {
      welcome = given;
    },
  });
  for (const activation of [undefined, ...running]) await presence.open(activation);
  return {
    ports,
    callee,
    capabilities: workload.capabilities,
    /** The programs and their attendant keep running. The log lists the programs, in case the owner must end them. */
    async close(): Promise<void> {
      presence.closeAll();
      callee.close();
      const left = await runningLaunches(workload);
      for (const { target, pid } of left ?? []) {
        const withoutPid = containers.has(target) ? 'runs on in its containers' : 'may have left a process';
        log('programs', `${target} ${pid === null ? withoutPid : `runs on as process ${pid}`}`);
      }
      if (left?.length === 0) await Promise.all([teardown.stopAttendant(), teardown.stopIdleTraffic()]);
      await host.close();
    },
  };
}

/** The agent does not even connect to a process manager that agent.toml has not allowed. */
const ifGranted =
  (home: AgentHome, machine: string, tryDriver: LinuxDrivers['tryDriver']): LinuxDrivers['tryDriver'] =>
  async (driver) => {
    const why = new Grants(home).whyNot(machine, { powers: powersOfFeature(driver), programs: [], paths: [] });
    return why === null ? tryDriver(driver) : { kind: 'unusable', because: why.reason, remedy: why.remedy };
  };

/** A machine that has joined with a new directory has lost its signers. The remedy says so. */
const withRejoinRemedy = (keyring: Keyring, machine: string): Keyring => ({
  ...keyring,
  async signer(target, keyId) {
    const signer = await keyring.signer(target, keyId);
    if (signer.ok || signer.refusal.code !== 'key-missing') return signer;
    const remedy = `If ${machine} has joined with a new directory, build ${target} there again: idunn up ${target}`;
    return refused({ ...signer.refusal, remedy });
  },
});

/** Watches the running programs, so that they are attended while the hub is away. Returns their activations. */
async function watchLaunched(workload: AgentPorts['workload'], log: Standing['log']): Promise<readonly string[]> {
  const launched = await workload.launched?.();
  const launches = launched?.kind === 'seen' ? launched.value : [];
  for (const { target, activation } of launches) {
    const found = await workload.find(target, activation);
    if (found.kind !== 'seen') continue;
    workload.watch(found.value);
    log('programs', `took up ${activation} of ${target}`);
  }
  return launches.map(({ activation }) => activation);
}

/** Returns `null` if the running launches cannot be determined (I10). */
async function runningLaunches(workload: AgentPorts['workload']) {
  const launched = await workload.launched?.();
  if (launched?.kind !== 'seen') return null;
  const all = [];
  for (const target of new Set(launched.value.map((one) => one.target))) {
    const running = await workload.running(target);
    if (running.kind !== 'seen') return null;
    all.push(...running.value.map((one) => ({ ...one, target })));
  }
  return all;
}
