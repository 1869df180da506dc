import { randomUUID } from 'node:crypto';
import { existsSync, realpathSync } from 'node:fs';
import { REPLAY_MS, type RehearsalPass, type RehearsalRequest } from '@idunn/authority';
import { longestSettleMs, type ManagerContract } from '@idunn/config';
import { type Json, messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { EXIT_WATCH_MS, noteKill } from '@idunn/kernel/helper';
import type { ReleaseProgress } from '@idunn/release';
import { type OverlayUse, onTrialCopy, watchForMigration } from '@idunn/stores';
import {
  chooseUser,
  createSandboxFinder,
  type FindSandbox,
  findBubblewrap,
  gatherSecrets,
  withOwnerFirst,
} from '@idunn/system';
import { readOwnIfThere } from '@idunn/system/files';
import { redactorFor, redactText, tailOf } from '../../activations/log-file.ts';
import { LogKeeper } from '../../activations/log-rotation.ts';
import type { PortRange, Ports } from '../../activations/ports.ts';
import { wholeLog, withKeptLog } from '../../logs/failure-log.ts';
import type { ProcessDriverOptions } from '../../process/options.ts';
import { closeOutput } from '../../process/output.ts';
import { groupOf, type ProcessHost } from '../../process/start.ts';
import { confinementBy, endTask, taskManager } from '../../process/tasks/runner.ts';
import { removeScratch } from '../../process/writable/scratch.ts';
import { beginCounts } from '../counts.ts';
import { LOOK_LIMIT_MS } from '../look/port.ts';
import type { LookedRehearsal } from '../look/with-inlet.ts';
import { noMigration, runOnCopy, type WorkOnCopy } from '../sequence.ts';
import { type EmptyCopy, makeEmptyCopy } from '../try/empty-copy.ts';
import { type TrialFacts, type TrialStartRequest, tryStart } from '../try/try-start.ts';
import { checksIn } from './check.ts';
import { keptToCopy } from './exposure.ts';
import { withMigrationAtStart } from './migration-at-start.ts';
import { strayQuestion, withDatabaseHint } from './outside-stores.ts';
import { RehearsalDirectories, type RehearsalPaths, removePlace } from './place.ts';
import { notReplayed, whatIsReachable, withLastLines, withOutput } from './replay.ts';
import { reportProbes } from './report-probes.ts';
import { readResult } from './result.ts';
import { runStaged } from './run-staged.ts';
import { type StagedRehearsal, type Staging, stage } from './stage.ts';
import { withAbsence } from './stand-ins.ts';

/** How long the rehearser itself may take to begin and to end, as a child and under a manager. */
const REHEARSER_MS = { child: 20_000, managed: 60_000 } as const;
/** How many of the last lines of the program's log a refusal includes. */
const LAST_LINES = 20;

export interface RehearsalContext {
  readonly options: ProcessDriverOptions;
  readonly machine: ProcessHost;
  readonly ports: () => Ports;
}

type WithTarget = Pick<RehearsalRequest, 'target'>;
type RequestWithProgress = Staging['request'] & { readonly progress: ReleaseProgress | undefined };

/** A copy of the state, with all that a start on it needs. */
interface ReadyCopy extends Pick<Staging, 'place' | 'manager' | 'sandbox' | 'secrets' | 'copy'> {
  /** The request, whose launch names the user that owns the copy. */
  readonly request: RequestWithProgress;
  /** What the copy lacks. A caller that brings its own copy reports that itself. */
  readonly warnings: readonly string[];
}

/** Runs programs on copies of their state, and cleans up afterwards. */
export class Rehearsals {
  readonly logs: LogKeeper;
  readonly #context: RehearsalContext;
  readonly #rehearsal: NonNullable<ProcessDriverOptions['rehearsal']>;
  readonly #places: RehearsalDirectories;
  /** The ids of this daemon's rehearsals. Any other directory was left by a daemon that died. */
  readonly #running = new Set<string>();
  readonly #findSandbox: FindSandbox;
  #sweeping: Promise<readonly string[]> | null = null;

  constructor(context: RehearsalContext, rehearsal: NonNullable<ProcessDriverOptions['rehearsal']>) {
    this.#context = context;
    this.logs = new LogKeeper(context.options.timers, context.options.logLookMs);
    this.#rehearsal = rehearsal;
    this.#findSandbox = rehearsal.sandbox ?? createSandboxFinder(() => findBubblewrap());
    this.#places = new RehearsalDirectories(rehearsal.directory, context.options.roots.runtime, rehearsal.copies);
  }

  /** Rehearses a start, on the request's migrated copy or else on a new one. */
  async run(
    originalRequest: LookedRehearsal,
    signal: AbortSignal,
    progress?: ReleaseProgress,
  ): Promise<Outcome<RehearsalPass>> {
    await this.sweep();
    // Only requests, a check and a look need the stricter sandbox of a replay. Any other start is a plain rehearsal.
    const { replay: orders, ...plain } = originalRequest;
    const request = {
      ...(orders?.requests.length || orders?.checks || plain.onReady ? originalRequest : plain),
      processes: orders?.processes,
      progress,
    };
    return runOnCopy<ReadyCopy, null, RehearsalPass>(signal, {
      copy: ({ overlayUse }, work) =>
        this.#inPlace(request, (place) => this.#onCopy(request, place, overlayUse, signal, work)),
      migrate: noMigration,
      start: async (copy) => {
        const findChanges = await this.#watchForMigration(copy, signal);
        // Whoever brings a migrated copy has counted it before the migration.
        const counted = { copy: copy.copy, isMigrated: false };
        const addCounts = await beginCounts(request.migrated ? undefined : orders, counted, signal);
        const started = withCopyWarnings(await this.#start(copy, signal), copy.warnings);
        if (!started.ok) return started;
        const pass = started.value === 'passed' ? { warnings: [] } : started.value;
        const found = orders && (await addCounts({ inspection: { pages: [] }, ...pass }));
        const { changes = [], breaks = [] } = (await findChanges?.()) ?? {};
        if (changes.length === 0) return ok(found ?? started.value);
        return ok(withMigrationAtStart(found ?? pass, breaks));
      },
    });
  }

  /** Watches only the rehearsal of a deployment without a migration, because that takes no backup by itself. */
  async #watchForMigration({ request, place, copy }: ReadyCopy, signal: AbortSignal) {
    const { launch, state, timed, migrated } = request;
    if (timed !== true || migrated !== undefined) return null;
    const context = { activation: place.id, timers: this.#context.options.timers, signal };
    return watchForMigration(state, { path: copy.path, runs: chooseUser(launch, state, []) }, context);
  }

  /** Runs the start of `idunn try`. */
  async tryStart(request: TrialStartRequest, signal: AbortSignal): Promise<Outcome<TrialFacts>> {
    await this.sweep();
    const { options, machine, ports } = this.#context;
    const { launch } = request.plan;
    const manager = launch.program.kind === 'image' ? await taskManager(launch, options) : ok(null);
    if (!manager.ok) return manager;
    const sandbox = manager.value === null ? await this.#findSandbox() : ok(null);
    if (!sandbox.ok) return sandbox;
    const shared = { options, machine, manager: manager.value, sandbox: sandbox.value };
    const onEmptyCopy = <T>(overlayUse: OverlayUse, work: WorkOnCopy<EmptyCopy, T>): Promise<Outcome<T>> =>
      this.#inPlace<T>(request.plan, async (place) => {
        const fixedPort = onlyPort(launch.endpoint);
        const port = fixedPort === undefined ? await ports().promise(place.id, launch.endpoint, []) : ok(fixedPort);
        if (!port.ok) return port;
        return work(await makeEmptyCopy(request, { ...shared, place, port: port.value }, overlayUse));
      });
    return runOnCopy<EmptyCopy, null, TrialFacts>(signal, {
      copy: ({ overlayUse }, work) => onEmptyCopy(overlayUse, work),
      // The explorer runs the migration inside the sandbox, where it can watch what the migration writes and calls.
      migrate: noMigration,
      start: (copy) => tryStart(request, copy, signal),
    });
  }

  /**
   * Gives `work` new directories. Afterwards it ends the processes and removes the directories. A process that survives
   * fails the rehearsal.
   */
  async #inPlace<T>(request: WithTarget, work: (place: RehearsalPaths) => Promise<Outcome<T>>): Promise<Outcome<T>> {
    const place = this.#places.of(randomUUID());
    this.#running.add(place.id);
    try {
      await this.#places.begin(place);
      const outcome = await work(place).catch(async (fault: unknown) => {
        await this.#end(place);
        throw fault;
      });
      const whyNotEnded = await this.#end(place);
      return whyNotEnded === null || !outcome.ok ? outcome : failed(request, whyNotEnded);
    } finally {
      this.#running.delete(place.id);
    }
  }

  /**
   * Cleans up rehearsals that a crash left: processes first, then copies (I6). Returns the reasons for any that remain.
   */
  sweep(): Promise<readonly string[]> {
    // After a crash, the new daemon and each resumed rehearsal call this. They share one clean-up of the leftovers.
    this.#sweeping ??= this.#endLeftovers().finally(() => {
      this.#sweeping = null;
    });
    return this.#sweeping;
  }

  async #endLeftovers(): Promise<readonly string[]> {
    const reasons: string[] = [];
    for (const place of await this.#places.all()) {
      if (this.#running.has(place.id)) continue;
      // Every rehearsal waits for this clean-up, and has directories of its own. So a leftover that stays must not
      // throw.
      const why = await this.#end(place).catch(
        (error: unknown) => `${place.directory} cannot be removed: ${messageOf(error)}`,
      );
      if (why !== null) reasons.push(why);
    }
    return reasons;
  }

  /** Checks that the program can be kept from the live state, and then runs `work` on a copy. */
  async #onCopy<T>(
    request: RequestWithProgress,
    place: RehearsalPaths,
    overlayUse: OverlayUse,
    signal: AbortSignal,
    work: WorkOnCopy<ReadyCopy, T>,
  ): Promise<Outcome<T>> {
    const { target, rehearsal } = request;
    const manager = await taskManager(request.launch, this.#context.options);
    if (!manager.ok) return manager;
    const sandbox = manager.value === null ? await this.#findSandbox() : ok(null);
    // Three cases cannot go without the sandbox: a service whose manager runs no tasks, a replay and a preview.
    if (!sandbox.ok && (request.launch.manager ?? request.replay ?? request.launch.isolated) !== undefined)
      return sandbox;

    const reachable = request.replay ? await whatIsReachable(request) : null;
    if (reachable !== null) return refused(refusal('rehearsal-exposed', `the copy could reach ${reachable}.`));
    if (sandbox.ok && manager.value?.images === undefined && !existsSync(request.state.root)) {
      return refused(refusal('state-root-missing', `The data directory ${request.state.root} is not a directory.`));
    }

    const secrets = await gatherSecrets(request.launch.secrets, this.#context.options);
    if (!secrets.ok) return secrets;
    const keptFromLive = sandbox.ok ? sandbox : keptToCopy(request, secrets.value, sandbox.refusal.reason);
    if (!keptFromLive.ok) return keptFromLive;

    const launch = withOwnerFirst(request.launch, request.state);
    const ready = {
      request: { ...request, launch },
      place,
      manager: manager.value,
      sandbox: sandbox.ok ? sandbox.value : null,
      secrets: secrets.value,
    };
    if (request.migrated !== undefined) return work({ ...ready, copy: request.migrated, warnings: [] });

    const copyOrder = {
      target,
      launch,
      state: { ...request.state, root: request.copyOf ?? request.state.root },
      limitBytes: rehearsal.copyLimitBytes,
      confinement: confinementBy(manager.value, sandbox),
      overlayUse,
      runs: chooseUser(launch, request.state, []),
      directory: place.copies,
    };
    const context = { activation: place.id, timers: this.#context.options.timers, signal };
    return onTrialCopy(copyOrder, context, (copy) => work({ ...ready, copy, warnings: copy.warnings }));
  }

  /** Starts the program on the copy, and waits for the rehearser's verdict. */
  async #start(
    { request, place, manager, sandbox, secrets, copy }: ReadyCopy,
    signal: AbortSignal,
  ): Promise<Outcome<RehearsalPass>> {
    const { options, machine, ports } = this.#context;
    const { endpoint, manager: contract } = request.launch;
    // A pod's program keeps its fixed port, which is free in the container's own network.
    const podPort = contract && 'port' in contract && endpoint?.socket !== true ? contract.port : undefined;
    const isOffline = (manager ?? sandbox) !== null && request.rehearsal.network !== true;
    const fixedPort = podPort ?? (isOffline ? onlyPort(endpoint) : undefined);
    const port = fixedPort === undefined ? await ports().promise(place.id, endpoint, []) : ok(fixedPort);
    if (!port.ok) return port;

    const staged = await stage({
      request:
        sandbox === null
          ? request
          : { ...request, state: { ...request.state, root: realpathSync(request.state.root) } },
      place,
      copy,
      port: port.value,
      secrets,
      sandbox,
      rehearser: this.#rehearsal.rehearser,
      manager,
      options,
      machine,
    });
    if (!staged.ok) return staged;

    const { companions, limits } = request.launch;
    // A replay may restart the program after its last request, so allow time for one more start.
    const replayMs = request.replay
      ? REPLAY_MS + request.rehearsal.timeoutMs + (request.replay.checks?.timeoutMs ?? 0)
      : 0;
    const watchMs = longestSettleMs(companions) + (request.processes ? EXIT_WATCH_MS : 0);
    const extraMs = replayMs + watchMs + REHEARSER_MS[manager ? 'managed' : 'child'];
    const limitMs = request.rehearsal.timeoutMs + extraMs + (request.onReady ? LOOK_LIMIT_MS : 0);

    this.logs.keep(place.log, { bytes: limits.logBytes, files: limits.logFiles });
    const watched = { result: staged.value.result, secrets: place.files.keptSecrets };
    const endReports = reportProbes(watched, options.timers, request.progress);
    const ended = await runStaged(staged.value, limitMs, options.timers, signal).finally(() => {
      endReports();
      this.logs.drop(place.log);
    });

    if (signal.aborted) return failed(request, WITHDRAWN);
    const verdict = ended.ok ? await this.#verdict(request, place, staged.value, ended.value === null) : ended;
    if (verdict.ok || sandbox === null) return verdict;
    // If the machine has broken the sandbox since it was found, the app must not be blamed.
    const probed = await this.#findSandbox({ again: true });
    return probed.ok ? verdict : probed;
  }

  /** Combines the rehearser's result with the program's last output, redacted. */
  async #verdict(
    request: RequestWithProgress,
    place: RehearsalPaths,
    staged: StagedRehearsal,
    hasTimedOut: boolean,
  ): Promise<Outcome<RehearsalPass>> {
    const result = await readResult(staged.result);
    if (result === null && !hasTimedOut) noteKill('suspected');
    const time = request.timed && result && { programMs: result.programMs };
    // A pass without an inspection and without stray databases needs nothing from the log.
    const isInspected = (request.replay ?? request.processes) !== undefined;
    if (!isInspected && result?.passed === true && result.databases.length === 0)
      return ok(time ? { warnings: [], ...time } : 'passed');

    if (isInspected || result?.passed !== true) await closeOutput(place.files, this.#context.options.timers);
    const redactor = await redactorFor(place.files.keptSecrets);
    const lastLines = await tailOf(place.log, LAST_LINES, redactor);
    const redact = (text: string): string => redactText(redactor, text);
    const unsaved = (result?.databases ?? [])
      .map((file) => strayQuestion(file, staged.seen))
      .map(({ consent, danger }) => ({ consent: redact(consent), danger: redact(danger) }));
    const warnings = unsaved.map(({ danger }) => danger);
    const found = { warnings, ...(unsaved.length > 0 && { unsaved }) };

    if (result !== null && (result.pages ?? result.processes) !== undefined) {
      const pages = withOutput(result.pages ?? [], await wholeLog(place.log, redactor));
      const inspection = {
        pages,
        ...withLastLines(result.processes, lastLines),
        ...checksIn(result.check, request.replay?.requests ?? [], redact),
      };
      return ok({ ...found, inspection, ...(time && { ...time, inspectionMs: result.requestsMs }) });
    }
    if (request.replay) return refused(notReplayed(lastLines, redact(result?.said ?? NO_VERDICT)));
    if (result?.passed === true) return ok({ ...found, ...time });

    const probe = result && {
      said: redact(result.said),
      status: result.status,
      body: result.body && redact(result.body),
    };
    const detail = {
      ...(probe && { probe }),
      lastLines: [...lastLines],
      ...(warnings.length > 0 && { warnings: warnings.join('\n') }),
    };
    const why = withAbsence(failure(request, probe?.said ?? NO_VERDICT, detail), staged.called);
    const { logs } = this.#context.options.roots;
    const text = await wholeLog(place.log, redactor);
    return refused(
      await withKeptLog(withDatabaseHint(why, text), { logs, target: request.target, part: 'rehearsal', text }),
    );
  }

  /**
   * Kills the rehearsal's processes and removes its files. If a process survives, keeps the files and returns the
   * reason.
   */
  async #end(place: RehearsalPaths): Promise<string | null> {
    const { options, machine, ports } = this.#context;
    const { id, files } = place;
    const contract = readOwnIfThere(place.contract);
    const group = readOwnIfThere(place.group) || groupOf(machine, id);
    const where = contract === null ? { group } : { manager: JSON.parse(contract) as ManagerContract };
    const left = await endTask(id, where, this.#context);
    if (left !== null) return `rehearsal ${id} cannot be ended: ${left}`;
    await closeOutput(files, options.timers);
    await removeScratch(options.roots, id);
    await removePlace(place);
    ports().forget(id);
    return null;
  }
}

/** Adds what the copy lacked to a pass. `onTrialCopy` adds it to a refusal. */
function withCopyWarnings(started: Outcome<RehearsalPass>, warnings: readonly string[]): Outcome<RehearsalPass> {
  if (!started.ok || warnings.length === 0) return started;
  const pass = started.value === 'passed' ? { warnings: [] } : started.value;
  return ok({ ...pass, isPartial: true, warnings: [...warnings, ...pass.warnings] });
}

const WITHDRAWN = 'it was withdrawn';
const NO_VERDICT = 'it ended without a verdict';

const failure = ({ target }: WithTarget, because: string, detail?: Json): Refusal =>
  refusal('rehearsal-failed', `The rehearsal of ${target} failed: ${because}.`, detail === undefined ? {} : { detail });

const failed = (request: WithTarget, because: string): Outcome<never> => refused(failure(request, because));

/**
 * The port of a range that has only one. The live build listens on it, but it is free in the rehearsal's own network.
 */
const onlyPort = (range: PortRange | null): number | undefined =>
  range !== null && range.fromPort === range.toPort ? range.fromPort : undefined;
