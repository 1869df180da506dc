import { appendFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { Plan, ReleasePort } from '@idunn/release';
import { stateOf } from '../../../state/backups/restore.ts';
import {
  type MigrationStep,
  type MigrationTasks,
  type PreparedTasks,
  programStepsOf,
  type TaskRun,
  type TasksEnd,
} from '../../../state/migration/tasks.ts';
import { makeDirectory, makeFifo, namesIn, placePrivate, readOwnIfThere } from '../../../system/files.ts';
import { listeningPaths } from '../../../system/listener.ts';
import { gatherSecrets, variablesOf } from '../../../system/secrets/gather.ts';
import { chooseUser } from '../../../system/user/choose.ts';
import { giveTo, letPass } from '../../../system/user/give.ts';
import { openWay } from '../../../system/user/way.ts';
import { type RunsAs, userWords } from '../../../system/user/words.ts';
import { type LaunchWords, launchWords } from '../../activations/launch-words.ts';
import { LogKeeper, scrubLogs } from '../../activations/log-keeper.ts';
import { logPathIn } from '../../activations/log-names.ts';
import { Redactors } from '../../activations/redactors.ts';
import { placeSecrets, rememberSecrets } from '../../activations/secrets.ts';
import { firstLinesOf, linesOf, wholeLog, withKeptLog } from '../../logs/failure-log.ts';
import { ALIVE_DESCRIPTOR, giveBirth } from '../launch.ts';
import { executed } from '../launched.ts';
import { closeOutput, openOutput } from '../output.ts';
import { processFiles } from '../process-files.ts';
import { keptToCopy } from '../rehearsal/exposure.ts';
import { withDatabaseHint } from '../rehearsal/outside-stores.ts';
import type { FindSandbox } from '../rehearsal/sandbox.ts';
import { clearGroups, groupOf, type ProcessContext, prepareGroups } from '../start.ts';
import { stopGroup } from '../stop.ts';
import { unavailable } from '../writable/namespace.ts';
import { removeScratch } from '../writable/scratch.ts';
import { prepareView } from '../writable/view.ts';
import { migrationSandbox } from './sandbox.ts';
import { activationOf, checkSealed } from './words.ts';

const KILL_MS = 5_000;
/** Last lines of the output in the account of a failure. */
const LAST_LINES = 20;
/** So that the account fits the record of a refusal. */
const LINE_CHARACTERS = 2_000;

export interface ProgramDeps extends ProcessContext, Pick<ReleasePort, 'installed'> {
  /** Private, on a disk: one directory for each run whose processes may live. */
  readonly directory: string;
  readonly sandbox: FindSandbox;
  readonly hidden: () => readonly string[];
}

type Ready = MigrationStep & { readonly words: LaunchWords; readonly around: readonly string[] };

/** Runs the programs of a change one after the other, in a control group that a later daemon finds too. */
export class MigrationPrograms implements MigrationTasks {
  readonly #deps: ProgramDeps;

  constructor(deps: ProgramDeps) {
    this.#deps = deps;
  }

  async userOf(plan: Plan): Promise<Outcome<RunsAs | null>> {
    return ok(chooseUser(plan.launch, plan.state, []));
  }

  logOf(target: string, id: string): string {
    return logPathIn(this.#deps.options.roots.logs, target, id, 'migration');
  }

  async prepare(run: TaskRun): Promise<Outcome<PreparedTasks>> {
    const steps = await this.#prepare(run);
    return steps.ok ? ok({ count: steps.value.length, run: (signal) => this.#run(run, steps.value, signal) }) : steps;
  }

  async #prepare({ id, change, log, copy }: TaskRun): Promise<Outcome<readonly Ready[]>> {
    const steps = programStepsOf(change);
    if (steps.length === 0) return ok([]);
    const { options, machine, digests, directory } = this.#deps;
    const { target, launch } = change.plan;
    const state = stateOf(change.plan);
    const runs = chooseUser(launch, state, []);
    const group = groupOf(machine, id);
    if (group === null) return refused(refusal('join-needs-control-group', 'A migration needs a control group.'));
    const secrets = await gatherSecrets(launch.secrets, options);
    if (!secrets.ok) return secrets;
    const release = await this.#deps.installed(change.release);
    if (!release.ok) return release;
    const sandbox = await this.#deps.sandbox();
    if (!sandbox.ok && launch.writable !== undefined) return unavailable(sandbox.refusal.reason);
    // Only the sandbox keeps it from a database server.
    if (!sandbox.ok && change.plan.transition?.releaseCommand === true) return sandbox;
    const files = processFiles(options.roots.runtime, id);
    const temporary = join(directory, id, 'tmp');
    for (const made of [temporary, dirname(log)]) await makeDirectory(made);
    await placePrivate(join(directory, id, 'run.json'), JSON.stringify({ group, log }));
    const remembered = await rememberSecrets(options, target, id, secrets.value);
    if (!remembered.ok) return remembered;
    await placeSecrets(files, secrets.value);
    await makeFifo(files.alive);
    if (runs !== null) for (const given of [files.directory, temporary]) await giveTo(given, runs);
    await letPass(dirname(files.directory));
    const artifactFile = (artifact: string, path: string) => options.artifactFile(change.release, artifact, path);
    const asked = { release: change.release, launch, state, activation: { activation: id }, copy };
    const writable = await prepareView(asked, runs, options);
    if (!writable.ok) return writable;
    const ready: Ready[] = [];
    for (const step of steps) {
      const isExposed = !sandbox.ok && copy !== undefined;
      const kept = isExposed ? keptToCopy({ target, state, ...step }, secrets.value, sandbox.refusal.reason) : ok(null);
      if (!kept.ok) return kept;
      const shown = { state: isExposed ? { ...state, root: copy } : state, activationDirectory: files.directory };
      const context = { ...shown, launch: step.launch, activation: activationOf(change, id), artifactFile };
      const filled = launchWords(context);
      if (!filled.ok) return filled;
      const sealed = await checkSealed(context, filled.value, release.value, digests);
      const passable = sealed.ok ? await openWay(context, runs) : sealed;
      if (!passable.ok) return passable;
      const environment = { ...filled.value.environment, ...variablesOf(launch.secrets, secrets.value) };
      const running = await executed({ ...filled.value, environment });
      if (!running.ok) return running;
      const { words } = running.value;
      const view = {
        temporary,
        activationDirectory: files.directory,
        release: artifactFile('', ''),
        writable: writable.value,
        cwd: words.cwd,
        state: { source: copy ?? state.root, root: state.root },
        interpreter: words.argv[0].startsWith(artifactFile('', '')) ? null : words.argv[0],
        hidden: this.#deps.hidden(),
        // Bubblewrap fails if one has gone by its start. Only a rehearsal can fail at no cost.
        sockets: copy === undefined ? [] : await listeningPaths(),
      };
      ready.push({
        ...step,
        words,
        around: [...(sandbox.ok ? migrationSandbox(sandbox.value, view) : []), ...userWords(runs)],
      });
    }
    if (!sandbox.ok)
      say(log, `not confined: it can reach the network and all that its user can. ${sandbox.refusal.reason}`);
    return ok(ready);
  }

  async #run(run: TaskRun, steps: readonly Ready[], signal: AbortSignal): Promise<TasksEnd> {
    for (const step of steps) {
      say(run.log, `${step.name} begins`);
      const fault = signal.aborted ? 'was withdrawn' : await this.#step(run, step, signal);
      const left = await this.#kill(groupOf(this.#deps.machine, run.id));
      await this.#closeOutput(run.id);
      if (fault === null && left === null) continue;
      const detail = `${step.name} ${fault ?? `left processes behind: ${left}`}`;
      const output = await this.lastWords(run);
      say(run.log, detail);
      return { outcome: signal.aborted ? 'interrupted' : 'failed', detail: `${detail}${output}` };
    }
    if (steps.length > 0) say(run.log, 'it has ended');
    return { outcome: 'succeeded', detail: steps.length === 0 ? 'the service migrates by itself' : 'exit code 0' };
  }

  async lastWords({ id, log }: Pick<TaskRun, 'id' | 'log'>): Promise<string> {
    const lines = linesOf(await this.#output({ id, log })).filter((line) => !line.startsWith(OURS));
    if (lines.length === 0) return '';
    const first = firstLinesOf(lines, LAST_LINES);
    const begin = first.length === 0 ? '' : `its first lines:\n${quoted(first)}\n`;
    return `; ${begin}its last lines:\n${quoted(lines.slice(-LAST_LINES))}`;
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

  async end(id: string): Promise<string | null> {
    const { options, machine, directory } = this.#deps;
    const noted = readOwnIfThere(join(directory, id, 'run.json'));
    if (noted !== null) {
      const { group, log } = JSON.parse(noted) as { readonly group: string; readonly log: string };
      const left = await this.#kill(group);
      if (left !== null) return left;
      clearGroups(id, machine, group, options.fleet);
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

  /** Answers how it failed. */
  async #step({ id, log }: TaskRun, step: Ready, signal: AbortSignal): Promise<string | null> {
    const { options, machine } = this.#deps;
    const { launch, words, timeoutMs } = step;
    const limited = prepareGroups(launch, id, machine, groupOf(machine, id), options.fleet);
    if (!limited.ok) return `did not start: ${limited.refusal.reason}`;
    const { groups } = limited.value;
    const wrapper = [...limited.value.wrapper, ...step.around];
    const files = processFiles(options.roots.runtime, id);
    using output = await openOutput(files, log, options);
    const child = await giveBirth({ words, files, stdio: output.stdio, groups, wrapper, aliveAt: ALIVE_DESCRIPTOR });
    if (!child.ok) return `did not start: ${child.refusal.reason}`;
    const { promise, resolve } = Promise.withResolvers<string | null>();
    const withdrawn = (): void => resolve('was withdrawn');
    const logs = new LogKeeper(options.timers);
    const limits = { bytes: launch.limits.logBytes, files: launch.limits.logFiles };
    logs.keep(log, limits);
    child.value.ref();
    child.value.once('exit', (code, name) =>
      resolve(code === 0 ? null : `ended with ${code === null ? name : `exit code ${code}`}`),
    );
    const late = `was killed after ${timeoutMs} ms (its timeout_ms in the recipe)`;
    const cancel = options.timers.after(timeoutMs, () => resolve(late));
    signal.addEventListener('abort', withdrawn);
    if (signal.aborted) withdrawn();
    return promise.finally(() => {
      cancel();
      signal.removeEventListener('abort', withdrawn);
      logs.finish(log, limits);
    });
  }

  async #kill(group: string | null): Promise<string | null> {
    const { options, machine } = this.#deps;
    const unified = machine.hierarchies.find(({ name }) => name === 'unified');
    if (unified === undefined || group === null) return 'the control group hierarchy is not mounted any more';
    const context = { from: machine.from, timers: options.timers, killMs: KILL_MS };
    const stopped = await stopGroup(join(unified.mount, group), 0, context);
    return stopped.kind === 'unknown' ? stopped.because : null;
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

const quoted = (lines: readonly string[]): string =>
  lines.map((line) => `  | ${line.slice(0, LINE_CHARACTERS).toWellFormed()}`).join('\n');

const OURS = 'idunn: ';
const say = (log: string, text: string): void => appendFileSync(log, `${OURS}${text}\n`, { mode: 0o600 });
