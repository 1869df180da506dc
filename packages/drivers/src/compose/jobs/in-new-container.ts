// Runs a job in a container of its own, as `docker compose run --rm --no-deps` would.
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { placePrivate, unlinkIfThere } from '@idunn/system/files';
import { processIds, readArgv } from '@idunn/system/linux/proc';
import { call, send } from '../../runtime/containers/http.ts';
import { exitOf } from '../../runtime/containers/manager.ts';
import type { ComposeContext } from '../context.ts';
import { withAttachments } from '../links/attachments.ts';
import { joinAsExtra } from '../links/networks.ts';
import { privateDirectory, projectName } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { composeError, defaultLogging, modelForCompose, variablesForCompose } from '../run/compose-up.ts';
import { inspectContainer } from '../run/engine-api.ts';
import { checkMounts, mountsInData } from '../run/mounts.ts';
import { guardNestedMounts } from '../run/nested-mounts.ts';
import { isDeafTo } from '../run/signals.ts';
import { below, pathsOf } from '../run/storage.ts';
import { signalProcess } from '../watch/exec-leftovers.ts';
import { LineDecoder, nanosecondsOf, sinceOf } from '../watch/log-lines.ts';
import { withJob } from './model.ts';
import { JobLog } from './output.ts';
import { answerOf, type RunProcesses, UNSEEN } from './run.ts';
import type { JobTicket } from './ticket.ts';

/** How long Compose may take to start the container. */
const START_MS = 120_000;

type Named = Pick<JobTicket, 'target' | 'job'>;

/** Docker gives a name to only one container, so two runs of a job cannot both have one. */
const containerName = (context: ComposeContext, { target, job }: Named): string =>
  `${projectName(context, target)}_${job}.job`;

const modelFile = (context: ComposeContext, { target, job }: Named): string =>
  join(privateDirectory(context, projectName(context, target)), `job-${job}.json`);

export const removeContainer = (context: ComposeContext, name: string): Promise<Outcome<unknown>> =>
  send(context.engine, {
    method: 'DELETE',
    path: `/containers/${name}`,
    query: { force: 'true', v: 'true' },
    allow: [404],
  });

/** Compose's arguments to start one more container of a service. The long form of `-T` varies with its version. */
export function runArguments(project: string, file: string, container: string, service: string): readonly string[] {
  const options = ['--detach', '--no-deps', '-T', '--interactive=false', '--name', container];
  return ['--compatibility', '--project-name', project, '--file', file, 'run', ...options, service];
}

/** Checks the service's mounts, and removes what an earlier run has left. Nothing runs yet. */
export async function prepareContainer(
  context: ComposeContext,
  ticket: JobTicket,
  project: RunnableProject,
  service: string,
): Promise<Outcome<unknown>> {
  const { target, model, placement } = project;
  const uploads = pathsOf(model, model.services[service] ?? {}).filter(
    ({ path }) => below(placement.privateDirectory, path) !== null,
  );
  // Docker would create a directory instead of a file that is not there.
  if (uploads.some(({ path }) => !existsSync(path))) {
    const reason = `A file that ${service} mounts has changed since the last start. Run idunn restart ${target}.`;
    return refused(refusal('compose-mount-unsafe', reason));
  }
  const inData = mountsInData(project, [service]).map(({ path }) => path);
  const safe = await checkMounts(placement, inData);
  return safe.ok ? removeContainer(context, containerName(context, ticket)) : safe;
}

export async function startContainer(
  context: ComposeContext,
  ticket: JobTicket,
  project: RunnableProject,
  { service, argv, closed }: { readonly service: string; readonly argv: readonly string[]; closed: AbortSignal },
): Promise<Outcome<RunProcesses>> {
  const [file, name] = [modelFile(context, ticket), containerName(context, ticket)];
  const attached = await joinAsExtra(context, project, { containers: [], isNamed: false });
  if (!attached.ok) return attached;
  const guarded = withAttachments(await guardNestedMounts(context, project.model, project.placement), attached.value);
  // The container gets no fixed address. That is the service's own, whose container may start again at any time.
  const model = modelForCompose(guarded, { subnets: {}, numbers: {} }, await defaultLogging(context, project));
  await placePrivate(file, JSON.stringify(withJob(model, service, ticket.job, argv)));

  const args = runArguments(project.placement.name, file, name, service);
  const variables = variablesForCompose(project);
  const ended = await context.compose.run({ args, variables, signal: AbortSignal.timeout(START_MS) });
  await unlinkIfThere(file);
  if (ended.ok && ended.value.code === 0) return ok(containerProcesses(context, ticket, { closed, sinceMs: 0 }));
  // If this removal fails, the throw keeps the ticket, so the container is still found.
  answerOf(await removeContainer(context, name));
  if (!ended.ok) return ended;
  const why = composeError(project.redact(ended.value.stderr)).join(' ').trim() || 'it was interrupted';
  return refused(refusal('compose-container-failed', `Compose could not start ${service}: ${why}`));
}

/** Takes over a container that an earlier daemon started. Its log goes on after the last write. */
export function adoptContainer(context: ComposeContext, ticket: JobTicket, closed: AbortSignal): RunProcesses {
  const sinceMs = statSync(new JobLog(context, ticket).file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return containerProcesses(context, ticket, { closed, sinceMs, settled: endCompose(context, ticket) });
}

/** Kills the Compose of an earlier daemon. It could start the container after this daemon has found none. */
async function endCompose(context: ComposeContext, ticket: JobTicket): Promise<void> {
  const file = modelFile(context, ticket);
  if (!existsSync(file)) return;
  for (const pid of processIds()) {
    const argv = await readArgv(pid).catch((): readonly string[] => []);
    if (argv.includes(file) && argv.includes(containerName(context, ticket))) signalProcess(pid, 'SIGKILL');
  }
  await unlinkIfThere(file);
}

function containerProcesses(
  context: ComposeContext,
  ticket: JobTicket,
  { closed, sinceMs, settled }: { closed: AbortSignal; sinceMs: number; settled?: Promise<void> },
): RunProcesses {
  const name = containerName(context, ticket);
  const read = async () => answerOf(await Promise.resolve(settled).then(() => inspectContainer(context, name)));
  const signal = async (which: string): Promise<void> => {
    const path = `/containers/${name}/kill`;
    answerOf(await send(context.engine, { method: 'POST', path, query: { signal: which }, allow: [404, 409] }));
  };
  const since = sinceOf(nanosecondsOf(sinceMs));
  const query = { stdout: 'true', stderr: 'true', timestamps: 'true', follow: 'true', since };
  const logs = { method: 'GET', path: `/containers/${name}/logs`, query, signal: closed } as const;
  /** A container that was created and never started could still be started, so it counts until it is removed. */
  let isUnstarted = false;

  return {
    output: call(context.engine.socket, logs, (log) => new JobLog(context, ticket).copy(log, new LineDecoder(true))),
    async end() {
      const container = await read();
      if (container?.isRunning) return null;
      isUnstarted = container !== null && container.startedAtMs <= 0;
      return container === null || isUnstarted ? UNSEEN : { exit: exitOf(container.exitCode), isCutOff: false };
    },
    async interrupt() {
      const container = await read();
      if (!container?.isRunning) return;
      // The kernel drops a signal for which a container's first process has no handler. Waiting would gain nothing.
      await signal((await isDeafTo(container.pid, container.stopSignal)) ? 'SIGKILL' : container.stopSignal);
    },
    hasLeftovers: async () => isUnstarted && (await read()) !== null,
    kill: async () => (isUnstarted ? void answerOf(await removeContainer(context, name)) : signal('SIGKILL')),
    // The next run repeats a removal that fails.
    remove: async () => void (await removeContainer(context, name)),
  };
}
