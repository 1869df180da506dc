import { dirname } from 'node:path';
import type {
  CompanionPort,
  DriverHandle,
  LaunchRequest,
  WorkloadCapabilities,
  WorkloadEvent,
  WorkloadPort,
} from '@idunn/authority';
import { absent, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Activation } from '@idunn/readiness';
import { isDirectory, makeDirectory, readOwnIfThere } from '@idunn/system/files';
import type { JoinedProcess, JoinRequest } from '../supervisor/joining.ts';
import type { StartRequest, Supervisor } from '../supervisor/port.ts';
import { activationFiles } from './activation-directory.ts';
import { Companions } from './companions.ts';
import { type LaunchInput, launchWords } from './launch-command.ts';
import { type LogLimits, redactText, tailOf } from './log-file.ts';
import { joinedLogs, logPathIn } from './log-names.ts';
import { forgetOldLogs } from './log-retention.ts';
import { LogKeeper, scrubLogs } from './log-rotation.ts';
import { loginChanged, withHolderLogin, withServiceLogin } from './logins.ts';
import { isAttended, Mint, readActivation, runsBeforeGrant } from './mint.ts';
import type { WorkloadDriverOptions } from './options.ts';
import type { Ports } from './ports.ts';
import { Redactors } from './redactors.ts';
import { removeActivation } from './retire.ts';
import { refreshSecrets, secretsChanged, secretVariables } from './secrets.ts';
import { withDynamicUsers } from './users.ts';

/** The engine's workload port, plus queries about activations for the rest of the daemon. */
export interface WorkloadDriver<Handle extends DriverHandle> extends WorkloadPort<Handle> {
  readonly capabilities: WorkloadCapabilities;
  /** The TCP ports reserved for activations and rehearsals. */
  readonly ports: Ports;
  /** The socket on which the program accepts Idunn's connection. */
  socketPath(activation: string): string;
  /** Reads the activation from its signed record. */
  activation(activation: string): Promise<Outcome<Activation>>;
  /** The directory with the attendant's documents, keys and secrets. The program cannot read it. */
  activationDirectory(activation: string): string;
  /** Whether the activation's launch document says that its program is attended. */
  isAttended(activation: string): Promise<boolean>;
  runsBeforeGrant?(activation: string): Promise<boolean>;
  /** Rotated files end in `.1`, `.2`, … Show its text through `redact` only: it may hold secrets. */
  logPath(target: string, activation: string, process?: string): string;
  /** Starts a further process in a living activation's tree, with its user, environment, secrets and limits. */
  join(request: JoinRequest): Promise<Outcome<JoinedProcess>>;
  redact(activation: string, text: string): Promise<string>;
  /** Calls the listener each time the driver starts watching a process. */
  onWatch(listener: (handle: Handle) => void): void;
  /** Stops watching. Running programs are not affected. */
  close(): void;
}

/** Builds a workload driver from a supervisor by adding keys, signed documents, secrets, ports and logs. */
export function createWorkloadDriver<Handle extends DriverHandle>(
  options: WorkloadDriverOptions,
  supervisor: Supervisor<Handle>,
): WorkloadDriver<Handle> {
  const mint = new Mint(options, supervisor);
  const logs = new LogKeeper(options.timers, options.logLookMs);
  const watchers: ((handle: Handle) => void)[] = [];
  const starting = new Map<string, Promise<Outcome<Handle>>>();
  const listeners: ((event: WorkloadEvent) => void)[] = [];
  const companions = new Companions({
    runtime: options.roots.runtime,
    join: (request) => join(request),
    joined: async (activation) => (await supervisor.joined?.(activation)) ?? [],
    tell(event) {
      if (!isClosed) for (const listener of listeners) listener(event);
    },
  });
  const companionPort: CompanionPort = {
    startCompanion: (request) => companions.startCompanion(request),
    stopCompanions: (activation, names, graceMs) => companions.stopCompanions(activation, names, graceMs),
    companions: (target, activation, names) => companions.companions(target, activation, names),
  };
  let isClosed = false;
  const filesOf = (activation: string) => activationFiles(options.roots.runtime, activation);
  const redactors = new Redactors(options.roots.runtime, options.secretStore?.given);
  const redactorOf = (activation: string) => redactors.of(activation);

  const logPath = (target: string, activation: string, process?: string): string =>
    logPathIn(options.roots.logs, target, activation, process);

  /** Resolves the dynamic users of a request, so that later code treats them as ordinary users. */
  async function withUsers<Asked extends Pick<LaunchRequest, 'launch' | 'state'>, T>(
    { target, release }: Pick<LaunchRequest, 'target' | 'release'>,
    asked: Asked,
    act: (asked: Asked) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const named = await withDynamicUsers(supervisor, { target, launch: asked.launch, state: asked.state }, release);
    return named.ok ? act({ ...asked, launch: named.value.launch }) : named;
  }

  const join = (request: JoinRequest) => withUsers(request, request, joinAs);

  async function joinAs({ stdio, ...asked }: JoinRequest): Promise<Outcome<JoinedProcess>> {
    if (supervisor.startJoined === undefined) throw new TypeError('this supervisor runs one program in an activation');
    const prepared = await prepareJoin(options, asked);
    if (!prepared.ok) return prepared;
    const joined = await supervisor.startJoined({ ...prepared.value, name: asked.name, ...(stdio && { stdio }) });
    if (joined.ok && stdio === undefined) logs.keep(prepared.value.log, prepared.value.logLimits);
    return joined;
  }

  async function start(request: LaunchRequest): Promise<Outcome<Handle>> {
    const { activation } = request.activation;
    const isStale = !mint.justMinted.delete(activation) && request.launch.secrets.length > 0;
    const isFirst = supervisor.recall(activation) === null;
    if (isStale && isFirst) await refreshSecrets(request, filesOf(activation), options);
    const compiled = request.launch.compiled === undefined ? undefined : await options.compiled?.(request);
    const filled = await prepareStart(options, request, logPath(request.target, activation), compiled);
    // Only the first start needs a login. A repeated start finds the running process, which already has one.
    const prepared = filled.ok && isFirst ? await withServiceLogin(filled.value, options) : filled;
    return prepared.ok ? supervisor.start(prepared.value) : prepared;
  }

  /** Throws if the activation's processes still run, because retiring deletes the records needed to find them. */
  async function retire(target: string, activation: string): Promise<void> {
    const found = await (supervisor.beginRetirement?.(target, activation) ?? supervisor.find(target, activation));
    if (found.kind === 'seen') throw new Error(`activation ${activation} is retired while it lives`);
    const started = supervisor.recall(activation);
    const log = logPath(target, activation);
    await supervisor.collectLogs?.(activation, true);
    const redactor = await redactors.known(activation);
    for (const file of [log, ...(await joinedLogs(options.roots.logs, target, activation))]) {
      logs.drop(file);
      if (started !== null) logs.finish(file, started.logLimits);
      // Scrub even without a start record, because logs outlive the runtime directory.
      await scrubLogs(file, redactor);
    }
    await redactors.forget(activation);
    await companions.forget(activation);
    await removeActivation(filesOf(activation), () => supervisor.forget(activation, found.kind));
    mint.ports.forget(activation);
    mint.justMinted.delete(activation);
    if (started !== null) await forgetOldLogs(dirname(log), (other) => isDirectory(filesOf(other).own));
  }

  /** Resumes log rotation for processes that an earlier daemon added to the activation. */
  async function keepJoinedLogs({ target, activation }: Handle, limits: LogLimits): Promise<void> {
    for (const { name } of (await supervisor.joined?.(activation)) ?? []) {
      if (!isClosed) logs.keep(logPath(target, activation, name), limits);
    }
  }

  const redact = async (activation: string, text: string): Promise<string> =>
    redactText(await redactorOf(activation), text);

  function watch(handle: Handle): void {
    supervisor.watch(handle);
    redactors.adopt(handle.target, handle.activation);
    try {
      const started = supervisor.recall(handle.activation);
      if (started !== null) {
        logs.keep(logPath(handle.target, handle.activation), started.logLimits);
        void keepJoinedLogs(handle, started.logLimits).catch(() => {});
      }
    } catch {
      // `observe` reports a record that cannot be read.
    }
    for (const listener of watchers) listener(handle);
  }

  return {
    capabilities: supervisor.capabilities,
    ports: mint.ports,
    mint: (request) => withUsers(request.expected, request, (named) => mint.mint(named)),
    start(request) {
      const { activation } = request.activation;
      const started =
        starting.get(activation) ?? withUsers(request, request, start).finally(() => starting.delete(activation));
      starting.set(activation, started);
      return started;
    },
    async stop(handle, graceMs) {
      const answer = await supervisor.stop(handle, graceMs);
      // Free the port now: a successor that does not overlap may need the same one.
      if (answer.kind === 'gone') mint.ports.forget(handle.activation);
      return answer;
    },
    async rehearse(request, ...rest) {
      const rehearse = supervisor.rehearse?.bind(supervisor);
      if (rehearse === undefined) throw new TypeError('this supervisor cannot rehearse');
      return withUsers(request, request, (named) => rehearse(named, ...rest));
    },
    find: (target, activation) => supervisor.find(target, activation),
    isParentGone: async (target, activation) => (await supervisor.isParentGone?.(target, activation)) ?? false,
    running: (target) => supervisor.running(target),
    launched: async () => (await supervisor.launched?.()) ?? absent,
    observe: (handle, release) => supervisor.observe(handle, release),
    confirm: (handle, release) => supervisor.confirm?.(handle, release) ?? supervisor.observe(handle, release),
    disagreement: async (handle) => (await supervisor.disagreement?.(handle)) ?? absent,
    lastExit: (activation) => supervisor.lastExit(activation),
    wasOutOfMemory: async (activation) => (await supervisor.wasOutOfMemory?.(activation)) ?? false,
    subscribe(listener) {
      listeners.push(listener);
      supervisor.subscribe(listener);
    },
    // If these methods are missing, the engine refuses a plan with companions.
    ...(supervisor.startJoined === undefined ? {} : companionPort),
    watch,
    onWatch: (listener) => void watchers.push(listener),
    retire,
    join,
    activation: (activation) => readActivation(options, activation),
    isAttended: (activation) => isAttended(options, activation),
    runsBeforeGrant: (activation) => runsBeforeGrant(options, activation),
    activationDirectory: (activation) => filesOf(activation).own,
    socketPath: (activation) => filesOf(activation).socket,
    secretsChanged: async (activation, launch, state) =>
      (await secretsChanged(launch, filesOf(activation).keptSecrets, options)) ||
      loginChanged(activation, state, options),
    async strayDatabases(request, activation) {
      const warnings = await supervisor.strayDatabases?.(request, activation);
      if (warnings === null) return null;
      return Promise.all((warnings ?? []).map((warning) => redact(activation, warning)));
    },
    logPath,
    async logTail(target, id, lines, process) {
      await supervisor.collectLogs?.(id, false);
      return tailOf(logPath(target, id, process), lines, await redactorOf(id));
    },
    redact,
    close() {
      isClosed = true;
      supervisor.close();
      logs.close();
    },
  };
}

/** Prepares the start of a process beside the service. The process gets the lease holder's database login. */
export async function prepareJoin(
  options: WorkloadDriverOptions,
  { name, argv, environment, ...asked }: Omit<JoinRequest, 'stdio'>,
): Promise<Outcome<StartRequest>> {
  const log = logPathIn(options.roots.logs, asked.target, asked.activation.activation, name);
  const filled = await prepareStart(options, { ...asked, requestId: name, start: 'overlapping' }, log);
  const prepared = filled.ok ? await withHolderLogin(filled.value, options) : filled;
  if (!prepared.ok) return prepared;
  const own = prepared.value.command;
  const words = argv === undefined ? own : { argv, entry: null, cwd: own.cwd };
  return ok({ ...prepared.value, command: { ...words, environment: { ...own.environment, ...environment } } });
}

/** Fills the placeholders and secret variables of a minted activation's command, and makes the directory of its log. */
export async function prepareStart(
  options: WorkloadDriverOptions,
  request: LaunchRequest,
  log: string,
  compiled: LaunchInput['compiled'] = {},
): Promise<Outcome<StartRequest>> {
  const { activation } = request.activation;
  const files = activationFiles(options.roots.runtime, activation);
  if (readOwnIfThere(files.launch) === null) {
    return refused(refusal('activation-not-minted', `Activation ${activation} has no launch document.`));
  }
  const artifactFile = (artifact: string, path: string) => options.artifactFile(request.release, artifact, path);
  const activationDirectory = options.remoteDirectory ?? files.directory;
  const command = launchWords({ ...request, activationDirectory, artifactFile, compiled });
  if (!command.ok) return command;
  if (!isDirectory(dirname(log))) await makeDirectory(dirname(log));
  const { logBytes, logFiles } = request.launch.limits;
  const secrets = await secretVariables(request.launch.secrets, files.keptSecrets);
  const words = { ...command.value, environment: { ...command.value.environment, ...secrets } };
  const logLimits = { bytes: logBytes, files: logFiles };
  return ok({ ...request, command: words, compiled: Object.values(compiled), log, logLimits });
}
