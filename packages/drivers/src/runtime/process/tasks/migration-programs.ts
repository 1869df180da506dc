import { appendFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { StateChange } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { workTimers } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import type { ReleasePort } from '@idunn/release';
import type { ConfinedBy } from '@idunn/stores';
import { stateOf } from '@idunn/stores/backups/restore';
import { chooseUser, type FindSandbox, gatherSecrets, giveTo, letPass, openWay, variablesOf } from '@idunn/system';
import { makeDirectory, namesIn, placePrivate, readOwnIfThere } from '@idunn/system/files';
import type { RunsAs } from '@idunn/system/user/setpriv';
import { launchWords } from '../../activations/launch-command.ts';
import { logPathIn } from '../../activations/log-names.ts';
import { LogKeeper, scrubLogs } from '../../activations/log-rotation.ts';
import { loginSecret, withLogin } from '../../activations/logins.ts';
import { Redactors } from '../../activations/redactors.ts';
import { placeSecrets, rememberSecrets } from '../../activations/secrets.ts';
import { withDynamicUsers } from '../../activations/users.ts';
import { firstLinesOf, linesOf, wholeLog, withKeptLog } from '../../logs/failure-log.ts';
import {
  commandStepOf,
  type MigrationStep,
  type MigrationTasks,
  type PreparedTasks,
  programStepsOf,
  type TaskRun,
  type TasksEnd,
} from '../../rehearsal/migrate/tasks.ts';
import { keptToCopy } from '../../rehearsal/start/exposure.ts';
import { withDatabaseHint } from '../../rehearsal/start/outside-stores.ts';
import { absenceOf, withStandIns } from '../../rehearsal/start/stand-ins.ts';
import type { ProcessManager } from '../../supervisor/manager.ts';
import type { SeparateUsers } from '../../supervisor/port.ts';
import { throughLoopback } from '../database-relay/addresses.ts';
import { withCommand } from '../exec/command.ts';
import { closeOutput } from '../output.ts';
import { processFiles } from '../process-files.ts';
import { groupOf, type ProcessContext } from '../start.ts';
import { unavailable } from '../writable/namespace.ts';
import { removeScratch } from '../writable/scratch.ts';
import { inSandbox } from './in-sandbox.ts';
import { confinementBy, endTask, taskManager } from './runner.ts';
import type { RunTask, Task, TaskPlace } from './task.ts';
import { activationOf, checkSealed } from './task-inputs.ts';
import { underManager } from './under-manager.ts';

/** How many last lines of output a failure report includes. */
const LAST_LINES = 20;
/** Keeps the report small enough for a refusal's record. */
const LINE_CHARACTERS = 2_000;

export interface ProgramDeps
  extends ProcessContext,
    Pick<ReleasePort, 'installed'>,
    Partial<Pick<SeparateUsers, 'reserveUsers'>> {
  /** A private directory on disk, with a subdirectory for each run whose processes may still exist. */
  readonly directory: string;
  readonly sandbox: FindSandbox;
  readonly hidden: () => readonly string[];
}

type PreparedStep = MigrationStep & {
  readonly place: TaskPlace;
  readonly run: RunTask;
  readonly called?: ReadonlySet<string> | undefined;
};

/** Runs the programs of a change one after the other: under a manager that confines them, else in the sandbox. */
export class MigrationPrograms implements MigrationTasks {
  readonly #deps: ProgramDeps;

  constructor(deps: ProgramDeps) {
    this.#deps = deps;
  }

  async userOf({ plan, release }: Pick<StateChange, 'plan' | 'release'>): Promise<Outcome<RunsAs | null>> {
    const planWithUsers = await withDynamicUsers(this.#deps, plan, release);
    return planWithUsers.ok ? ok(chooseUser(planWithUsers.value.launch, plan.state, [])) : planWithUsers;
  }

  async confinementOf({ launch }: Plan): Promise<ConfinedBy> {
    const manager = await taskManager(launch, this.#deps.options);
    if (!manager.ok) return 'nothing';
    return confinementBy(manager.value, manager.value === null ? await this.#deps.sandbox() : ok(null));
  }

  logOf(target: string, id: string): string {
    return logPathIn(this.#deps.options.roots.logs, target, id, 'migration');
  }

  async prepare(run: TaskRun): Promise<Outcome<PreparedTasks>> {
    const steps = await this.#prepare(run);
    return steps.ok ? ok({ count: steps.value.length, run: (signal) => this.#run(run, steps.value, signal) }) : steps;
  }

  async #prepare({
    id,
    change,
    log,
    copy,
    database,
    command: customCommand,
  }: TaskRun): Promise<Outcome<readonly PreparedStep[]>> {
    if (customCommand === undefined && programStepsOf(change).length === 0) return ok([]);
    const { options, machine, digests, directory } = this.#deps;
    const plan = await withDynamicUsers(this.#deps, change.plan, change.release);
    if (!plan.ok) return plan;
    const steps = customCommand
      ? [commandStepOf(plan.value, customCommand)]
      : programStepsOf({ ...change, plan: plan.value });
    const { target, launch, transition } = plan.value;
    const state = stateOf(plan.value);
    const runs = chooseUser(launch, state, []);

    const opened = await taskManager(launch, options);
    if (!opened.ok) return opened;
    const manager = opened.value;
    const group = groupOf(machine, id);
    // `place` says where `endTask` later finds the processes: under the manager, or else in a control group.
    const place = manager && launch.manager ? { manager: launch.manager } : group === null ? null : { group };
    if (place === null) return refused(refusal('join-needs-control-group', 'A migration needs a control group.'));

    const secrets = await gatherSecrets(launch.secrets, options);
    if (!secrets.ok) return secrets;
    const release = await this.#deps.installed(change.release);
    if (!release.ok) return release;

    const sandbox = manager ? ok(null) : await this.#deps.sandbox();
    // Probe the sandbox again: if it has broken since it was found, the migration must not be blamed.
    const probed = manager === null && sandbox.ok && copy ? await this.#deps.sandbox({ again: true }) : ok(null);
    if (!probed.ok) return probed;
    if (!sandbox.ok && launch.writable !== undefined) return unavailable(sandbox.refusal.reason);
    // Only the sandbox keeps a release command from reaching a database server.
    if (!sandbox.ok && (transition?.releaseCommand === true || launch.isolated)) return sandbox;

    const files = processFiles(options.roots.runtime, id);
    const temporary = join(directory, id, 'tmp');
    for (const path of [temporary, dirname(log)]) await makeDirectory(path);
    await placePrivate(join(directory, id, 'run.json'), JSON.stringify({ ...place, log }));
    const login = database && (await throughLoopback(database, sandbox.ok ? 'own' : 'shared'));
    const allSecrets = [...secrets.value, ...(login ? [loginSecret(login.url)] : [])];
    const remembered = await rememberSecrets(options, target, id, allSecrets);
    if (!remembered.ok) return remembered;
    await placeSecrets(files, allSecrets);
    if (runs !== null) for (const path of [files.directory, temporary]) await giveTo(path, runs);
    await letPass(dirname(files.directory));

    const artifactFile = (artifact: string, path: string) => options.artifactFile(change.release, artifact, path);
    const confined = { bubblewrap: sandbox.ok ? sandbox.value : null, temporary };
    const isOnCopy = copy !== undefined || login?.socket !== undefined;
    // Only a migration that reaches its database over TCP gets the network, and a preview never does.
    const network = login !== undefined && login.socket === undefined && launch.isolated === undefined;
    const reach = { hidden: this.#deps.hidden(), isOnCopy, network };
    const logLimits = { bytes: launch.limits.logBytes, files: launch.limits.logFiles };
    const shared = {
      requestId: id,
      target,
      release: change.release,
      state,
      start: 'overlapping',
      log,
      logLimits,
    } as const;

    const ready: PreparedStep[] = [];
    for (const step of steps) {
      // Without a sandbox, the copy cannot be mounted over the live root. The program gets the copy's own path.
      const isExposed = !sandbox.ok && copy !== undefined;
      const keptFromLive = isExposed
        ? keptToCopy({ target, state, ...step }, secrets.value, sandbox.refusal.reason)
        : ok(null);
      if (!keptFromLive.ok) return keptFromLive;
      const visiblePaths = {
        state: isExposed ? { ...state, root: copy.path } : state,
        activationDirectory: files.directory,
      };
      const context = { ...visiblePaths, launch: step.launch, activation: activationOf(change, id), artifactFile };
      const filled = launchWords(context);
      if (!filled.ok) return filled;

      // An image needs no check here, because it runs by the id that was checked when it was loaded.
      const sealed = manager?.images ? ok(null) : await checkSealed(context, filled.value, release.value, digests);
      const passable = sealed.ok ? await openWay(context, runs) : sealed;
      if (!passable.ok) return passable;

      const environment = { ...filled.value.environment, ...variablesOf(launch.secrets, secrets.value) };
      const words = withCommand(customCommand?.argv, id, step.launch, { ...filled.value, environment });
      if (!words.ok) return words;
      const command = words.value;
      const request = withLogin({ ...shared, launch: step.launch, activation: context.activation, command }, login);

      // With a database server, the live migration has the network and can reach a hosted Redis. So the run on a copy
      // needs a stand-in for that Redis.
      const replacesHosted = login?.socket !== undefined && confined.bubblewrap !== null;
      const order = { role: 'task', files, runs, isOffline: sandbox.ok, hasSiblings: false, replacesHosted } as const;
      const standIns = isOnCopy ? await withStandIns(request, order) : null;
      const task = { request: standIns?.request ?? request, files, runs, copy, ...reach };
      const prepared = await (manager ? this.#underManager(task, manager) : inSandbox(task, confined, this.#deps));
      if (!prepared.ok) return prepared;
      ready.push({ ...step, place, run: standIns?.around(prepared.value) ?? prepared.value, called: standIns?.called });
    }

    if (!sandbox.ok)
      logLine(log, `not confined: it can reach the network and all that its user can. ${sandbox.refusal.reason}`);
    return ok(ready);
  }

  async #underManager(
    { copy, network, hidden, isOnCopy, ...task }: Task,
    manager: ProcessManager,
  ): Promise<Outcome<RunTask>> {
    // Loads an image now, so that the service does not wait for that while it is stopped.
    const loaded = await manager.images?.program(task.request);
    if (loaded?.ok === false) return loaded;
    const confinement = { reach: isOnCopy ? 'copy' : 'live', hasNetwork: network, copy, hidden } as const;
    return ok(underManager(manager, { ...task, role: 'task' }, confinement, this.#deps.options));
  }

  async #run(run: TaskRun, steps: readonly PreparedStep[], signal: AbortSignal): Promise<TasksEnd> {
    for (const step of steps) {
      logLine(run.log, `${step.name} begins`);
      const fault = signal.aborted ? 'was withdrawn' : await this.#step(run, step, signal);
      const survivors = await endTask(run.id, step.place, this.#deps);
      await this.#closeOutput(run.id);
      if (fault === null && survivors === null) continue;
      const cause = step.called?.size ? `. ${absenceOf(step.called)} Move that call to the service's start` : '';
      const detail = `${step.name} ${fault ?? `left processes behind: ${survivors}`}${cause}`;
      const output = await this.lastWords(run);
      logLine(run.log, detail);
      return { outcome: signal.aborted ? 'interrupted' : 'failed', detail: `${detail}${output}` };
    }
    if (steps.length > 0) logLine(run.log, 'it has ended');
    const detail = steps.length === 0 ? 'the service migrates by itself' : 'exit code 0';
    return { outcome: 'succeeded', detail, ...(steps.some(({ called }) => called?.size) && { missedLink: true }) };
  }

  async lastWords({ id, log }: Pick<TaskRun, 'id' | 'log'>): Promise<string> {
    return lastWordsOf(await this.#output({ id, log }));
  }

  async withOutput(why: Refusal, run: TaskRun): Promise<Refusal> {
    const [{ logs }, { target }] = [this.#deps.options.roots, run.change.plan];
    const text = await this.#output(run);
    return withKeptLog(withDatabaseHint(why, text), { logs, target, part: 'rehearsal', text });
  }

  /** The whole log, without secrets. */
  async #output({ id, log }: Pick<TaskRun, 'id' | 'log'>): Promise<string> {
    return wholeLog(log, await this.#redactors().of(id));
  }

  /** Ends a run's processes and removes its files. Returns why processes may remain, or `null` if none does. */
  async end(id: string): Promise<string | null> {
    const { options, directory } = this.#deps;
    const runJson = readOwnIfThere(join(directory, id, 'run.json'));
    if (runJson !== null) {
      const { log, ...place } = JSON.parse(runJson) as TaskPlace & { readonly log: string };
      const survivors = await endTask(id, place, this.#deps);
      if (survivors !== null) return survivors;
      await this.#closeOutput(id);
      await scrubLogs(log, await this.#redactors().known(id));
      await this.#redactors().forget(id);
    }
    const files = processFiles(options.roots.runtime, id);
    await removeScratch(options.roots, id);
    for (const path of [files.directory, files.own, join(directory, id)]) await removeTree(path);
    return null;
  }

  async sweep(): Promise<void> {
    for (const id of await namesIn(this.#deps.directory)) await this.end(id);
  }

  /** Returns how the step failed; `null` if it succeeded. */
  async #step(
    { log, command }: TaskRun,
    { launch, timeoutMs, run }: PreparedStep,
    signal: AbortSignal,
  ): Promise<string | null> {
    const { timers } = this.#deps.options;
    const logs = new LogKeeper(timers);
    const limits = { bytes: launch.limits.logBytes, files: launch.limits.logFiles };
    logs.keep(log, limits);
    const overdue = new AbortController();
    const cancel = workTimers(timers).after(timeoutMs, () => overdue.abort());
    const ended = await run(AbortSignal.any([signal, overdue.signal])).finally(() => {
      cancel();
      logs.finish(log, limits);
    });
    if (!ended.ok) return `did not start: ${ended.refusal.reason}`;
    const exit = ended.value;
    if (exit === null) {
      const limit = command ? '' : ' (its timeout_ms in the recipe)';
      return signal.aborted ? 'was withdrawn' : `was killed after ${timeoutMs} ms${limit}`;
    }
    return exit.code === 0 ? null : `ended with ${exit.code === null ? exit.signal : `exit code ${exit.code}`}`;
  }

  #closeOutput(id: string): Promise<void> {
    const { roots, timers } = this.#deps.options;
    return closeOutput(processFiles(roots.runtime, id), timers);
  }

  #redactors(): Redactors {
    const { roots, secretStore } = this.#deps.options;
    return new Redactors(roots.runtime, secretStore?.given);
  }
}

/** The first and last lines of a redacted output, to append to a sentence. */
export function lastWordsOf(output: string): string {
  const lines = linesOf(output).filter((line) => !line.startsWith(IDUNN_PREFIX));
  if (lines.length === 0) return '';
  const first = firstLinesOf(lines, LAST_LINES);
  const begin = first.length === 0 ? '' : `its first lines:\n${quoted(first)}\n`;
  return `; ${begin}its last lines:\n${quoted(lines.slice(-LAST_LINES))}`;
}

const quoted = (lines: readonly string[]): string =>
  lines.map((line) => `  | ${line.slice(0, LINE_CHARACTERS).toWellFormed()}`).join('\n');

const IDUNN_PREFIX = 'idunn: ';
const logLine = (log: string, text: string): void => appendFileSync(log, `${IDUNN_PREFIX}${text}\n`, { mode: 0o600 });
