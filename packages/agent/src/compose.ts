import { homedir } from 'node:os';
import { join } from 'node:path';
import { attendantBuild, attendantProgram } from '@idunn/attendant';
import {
  attendWatched,
  checkReadable,
  connectPrograms,
  createSqliteLease,
  type Keyring,
  programPorts,
  publicSigner,
  type WiredWorkload,
  withBuildLogs,
} from '@idunn/drivers';
import { type KeyFile, type Outcome, ok, ownUser, type Refusal, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { type AgentPorts, servePorts, type Welcome } from '@idunn/machine';
import {
  createDigestMemo,
  createHost,
  createLocalReleaseService,
  type LocalReleaseOptions,
  localPackages,
  type Plan,
  plannedSecrets,
  releaseDirectory,
  stagesDirectory,
} from '@idunn/release';
import { Grants, holds } from './grants.ts';
import { createGuard, guardedHost } from './guard.ts';
import { type AgentEnrolment, type AgentHome, nameOf } from './home.ts';
import { deployKeysIn, frozenSource } from './source.ts';
import { createUpkeep } from './upkeep.ts';

interface Standing {
  readonly enrolment: AgentEnrolment;
  readonly keyring: Keyring;
  readonly key: KeyFile;
  readonly log: (part: string, text: string) => void;
}

/** What the machine's owner finds in the agent's log. */
const LOGGED: ReadonlySet<string> = new Set(['release.seal', 'workload.start', 'workload.stop', 'upkeep.removeState']);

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

/** Puts the drivers together behind the guard, and takes up the programs that run. Nothing here decides anything. */
export async function composeAgent(home: AgentHome, { enrolment, keyring, key, log }: Standing) {
  const { config, directories, system, environment, clock, timers, ids } = home;
  const { fleet, machine } = enrolment;
  const secrets = { home: homedir(), timers };
  const [digests, lease] = [createDigestMemo(clock), createSqliteLease()];
  const presence = system.socketPath(directories.runtime, 'presence');
  let welcome: Welcome | null = null;

  // An agent that died during a fetch left its key.
  await removeTree(deployKeysIn(home));
  // The channels know a target's signers once they were loaded.
  for (const { name, purpose } of (await keyring.list()).keys) {
    if (purpose === 'service-signer' && !name.includes('~')) await keyring.signer(name);
  }
  const drivers = await system.drivers({
    name: nameOf(enrolment),
    directories,
    stages: stagesDirectory(directories.cache),
    digests,
    lease,
    hidden: () => [config.file, home.directory],
    log,
    options: {
      ...secrets,
      fleet,
      machine,
      roots: directories,
      authorityKey: key.signingKey,
      async signerKeyFor(target, keyId) {
        const signer = await keyring.signer(target, keyId);
        if (signer.ok) return ok(signer.value.signingKey);
        const remedy = `If ${machine} has joined with a new directory, build ${target} there again: idunn up ${target}`;
        return signer.refusal.code === 'key-missing' ? refused({ ...signer.refusal, remedy }) : signer;
      },
      observerEndpoint() {
        if (welcome === null) throw new TypeError('an activation is minted only in a session');
        return { socket: presence, ...welcome.observer };
      },
      artifactFile: (release, artifact, path) => join(releaseDirectory(directories.releases, release), artifact, path),
      clock,
    },
  });
  const { workload, runner, machineFacts, onHelper } = drivers;
  const { channel, attendant } = connectPrograms(workload, {
    audience: { fleet, machine },
    authorityKey: key.signingKey,
    anchors: (target) => keyring.anchors(target),
    attendant: {
      program: attendantProgram(),
      build: attendantBuild(),
      controlSocket: system.socketPath(directories.runtime, 'attendant'),
      stateFile: join(directories.state, 'attendant.json'),
      logFile: join(directories.logs, 'attendant.log'),
      onSpawn: (pid) => onHelper?.(pid),
    },
    clock,
    timers,
    ids,
    log,
  });
  const [logLink, logRefusal] = [onChange(log), onChange(log)];
  attendant.link.onStanding(() => logLink('attendant', `its link is ${attendant.link.standing().kind}`));
  const attending = attendWatched(workload, attendant, (text) => log('attendant', text));
  await watchLaunched(workload, log);
  attending.begin();

  const { uid } = ownUser();
  const signer: LocalReleaseOptions['signer'] = (target) => publicSigner(keyring, target);
  const dockerConfig = join(environment['DOCKER_CONFIG'] || join(secrets.home, '.docker'), 'config.json');
  const release = createLocalReleaseService({
    buildsOnly: true,
    fleet: noFleet,
    machine,
    directories,
    source: frozenSource(home, machine, secrets),
    packages: localPackages({ fleet: noFleet, directories, clock }, async (repository, access, signal) => {
      const { openRegistry } = await import('@idunn/drivers/registry');
      const settings = config.read().granted.registry;
      return openRegistry({ repository, access, signal, dockerConfig, settings }, timers);
    }),
    runner,
    key: key.signingKey,
    signer,
    uid,
    digests,
    clock,
    ids,
  });
  async function accepts(plan: Plan): Promise<Outcome<'accepted'>> {
    if (plan.package === undefined && system.findProgram('git') === null) {
      const remedy = `Install git on ${machine}, and start its agent again.`;
      return refused(refusal('program-missing', `The agent of ${machine} finds no git in its PATH.`, { remedy }));
    }
    const fits = drivers.accepts?.(plan) ?? ok(null);
    if (!fits.ok) return fits;
    const readable = await checkReadable(plan.target, plannedSecrets(plan), secrets);
    return readable.ok ? ok('accepted') : readable;
  }

  const context = { ...home, machine, wasGranted: (target: string) => keyring.anchors(target).length > 0 };
  const upkeep = createUpkeep({ directories, key, keyring, workload, attendant, lease, runner, clock, timers });
  const logWhy = (why: Refusal): void => logRefusal('refused', `${why.reason} ${why.remedy}`);
  const host = guardedHost(context, createHost({ digests, uid, signer, ...machineFacts }), (one) => keyring.admit(one));
  const ports: AgentPorts = {
    ...programPorts({ workload, channel, attendant, lease }),
    release: { ...withBuildLogs(directories.logs, release), accepts },
    host: {
      async look(asked) {
        const facts = await host.look(asked);
        if (facts.ungranted !== undefined) logWhy(facts.ungranted);
        return facts;
      },
    },
    upkeep: {
      ...upkeep,
      async realPaths(target, paths) {
        const grants = new Grants(home);
        const isTold = (path = ''): boolean => grants.hasProgram(path) || holds(directories.releases, path);
        return (await upkeep.realPaths(target, paths)).map((real, at) => (isTold(paths[at]) ? real : null));
      },
    },
  };
  const guard = createGuard(context);
  const callee = servePorts(ports, {
    clock,
    timers,
    async guard(call) {
      const why = await guard(call);
      if (why !== null) logWhy(why);
      else if (LOGGED.has(call.method)) log('request', [call.method, call.target, call.activation].join(' ').trim());
      return why;
    },
    welcomed(given) {
      welcome = given;
    },
  });
  return {
    ports,
    callee,
    presence,
    capabilities: workload.capabilities,
    /** The programs run on, and the attendant with them. The log names them, for an owner who must end them. */
    async close(): Promise<void> {
      callee.close();
      const left = await runningLaunches(workload);
      for (const { target, pid } of left ?? []) {
        log('programs', pid === null ? `${target} may have left a process` : `${target} runs on as process ${pid}`);
      }
      if (left?.length === 0) await attendant.stop();
      channel.closeAll();
      attendant.letGo();
      workload.close();
      await lease.close();
    },
  };
}

/** Their logs are bounded and they are attended again, also while the hub is away. */
async function watchLaunched(workload: WiredWorkload, log: Standing['log']): Promise<void> {
  const launched = await workload.launched?.();
  for (const { target, activation } of launched?.kind === 'seen' ? launched.value : []) {
    const found = await workload.find(target, activation);
    if (found.kind !== 'seen') continue;
    workload.watch(found.value);
    log('programs', `took up ${activation} of ${target}`);
  }
}

/** `null`: it cannot be told (I10). */
async function runningLaunches(workload: WiredWorkload) {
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
