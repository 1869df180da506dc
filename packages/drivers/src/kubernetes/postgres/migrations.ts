import { join } from 'node:path';
import { type Outcome, ok, Turns } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { writeDurably } from '@idunn/release';
import { gatherSecrets, variablesOf } from '@idunn/system';
import { makeDirectory, namesIn, readOwnIfThere, removeAtOnce } from '@idunn/system/files';
import { activationFiles } from '../../runtime/activations/activation-directory.ts';
import { launchWords } from '../../runtime/activations/launch-command.ts';
import { logPathIn } from '../../runtime/activations/log-names.ts';
import { loginSecret, withLogin } from '../../runtime/activations/logins.ts';
import { placeSecrets } from '../../runtime/activations/secrets.ts';
import { wholeLog } from '../../runtime/logs/failure-log.ts';
import { lastWordsOf } from '../../runtime/process/tasks/migration-programs.ts';
import { activationOf } from '../../runtime/process/tasks/task-inputs.ts';
import { type LiveTasks, programStepsOf, type TaskRun, type TasksEnd } from '../../runtime/rehearsal/migrate/tasks.ts';
import type { PodLogs } from '../logs/pod-logs.ts';
import { LABEL, objectName } from '../names.ts';
import { POD_DIRECTORY, podTemplate } from '../pods/template.ts';
import type { ClusterContext } from '../sets/context.ts';
import { createSecret } from '../sets/start.ts';
import { deleteAll } from '../sets/stop.ts';
import { type MigrationPod, runMigrationPod } from './migration-pod.ts';

const PROCESS = 'migration';

type Step = MigrationPod & { readonly title: string };

/**
 * Runs each program of a live migration as one Pod. The run's id is used instead of an activation's. `directory` has a
 * file for each run that may have objects in the cluster, which holds its target.
 */
export function createPodMigrations(context: ClusterContext, logs: PodLogs, directory: string): LiveTasks {
  const { cluster, options } = context;
  const prepared = new Set<string>();
  const turns = new Turns();

  async function stepsOf({ id, change, database }: TaskRun): Promise<Outcome<readonly Step[]>> {
    if (database === undefined) return ok([]);
    const { target, state, launch: service } = change.plan;
    const image = await context.imageOf(change.release, service);
    if (!image.ok) return image;
    const secrets = await gatherSecrets(service.secrets, options);
    if (!secrets.ok) return secrets;
    await makeDirectory(directory);
    await writeDurably(join(directory, id), target, 0o600);
    await placeSecrets(activationFiles(options.roots.runtime, id), [...secrets.value, loginSecret(database.url)]);
    const owner = { fleet: cluster.fleet, target, activation: id, process: PROCESS };
    const artifactFile = (artifact: string, path: string) => options.artifactFile(change.release, artifact, path);
    const slots = { state, activation: activationOf(change, id), activationDirectory: POD_DIRECTORY, artifactFile };
    const steps: Step[] = [];
    for (const { name: title, launch, timeoutMs } of programStepsOf(change)) {
      const words = launchWords({ ...slots, launch });
      if (!words.ok) return words;
      const environment = { ...words.value.environment, ...variablesOf(launch.secrets, secrets.value) };
      const program = withLogin({ launch, state, command: { ...words.value, environment } }, database);
      const name = `${objectName(owner)}-${steps.length}`;
      const secret = await createSecret(context, owner, program, name);
      if (!secret.ok) return secret;
      // The kubelet enforces the timeout while the daemon is away.
      const spec = { activeDeadlineSeconds: Math.ceil(timeoutMs / 1_000) + 1 };
      steps.push({
        name,
        title,
        timeoutMs,
        template: podTemplate(owner, program, image.value, { secret: name, spec }),
      });
    }
    return ok(steps);
  }

  async function runAll(run: TaskRun, steps: readonly Step[], signal: AbortSignal): Promise<TasksEnd> {
    for (const step of steps) {
      const fault = await runMigrationPod(context, step, signal);
      if (fault === null) continue;
      return {
        outcome: signal.aborted ? 'interrupted' : 'failed',
        detail: `${step.title} ${fault}${await lastWords(run)}`,
      };
    }
    return { outcome: 'succeeded', detail: steps.length === 0 ? 'the service migrates by itself' : 'exit code 0' };
  }

  async function lastWords({ id, log }: Pick<TaskRun, 'id' | 'log'>): Promise<string> {
    await end(id);
    return lastWordsOf(await wholeLog(log));
  }

  /** Ends a run without waiting for its Pods, because locking out the run's database role is what stops it (K5). */
  async function end(id: string): Promise<null> {
    prepared.delete(id);
    await remove(id);
    return null;
  }

  /** After a failure the run's file stays, and the next clean-up tries again. */
  const remove = (id: string): Promise<void> =>
    turns
      .take(id, async () => {
        const target = readOwnIfThere(join(directory, id));
        if (target === null || prepared.has(id)) return;
        await logs.save({ target, activation: id });
        if (!(await deleteAll(cluster, { [LABEL.activation]: id }, 1)).ok) return;
        const files = activationFiles(options.roots.runtime, id);
        // The secrets are removed all at once: a log that is redacted with only some would show the others (F30).
        await removeAtOnce(files.keptSecrets);
        for (const path of [files.directory, files.own, join(directory, id)]) await removeTree(path);
      })
      .catch(() => {});

  async function sweep(): Promise<void> {
    for (const id of await namesIn(directory)) await remove(id);
  }
  cluster.onStanding(() => void sweep().catch(() => {}));

  return {
    userOf: async () => ok(null),
    logOf: (target, id) => logPathIn(options.roots.logs, target, id, PROCESS),
    prepare: (run) =>
      turns.take(run.id, async () => {
        const steps = await stepsOf(run);
        if (!steps.ok) return steps;
        prepared.add(run.id);
        return ok({ count: steps.value.length, run: (signal: AbortSignal) => runAll(run, steps.value, signal) });
      }),
    end,
    sweep,
    lastWords,
  };
}
