// Stops and removes a project's containers, each after those that depend on it.

import { type Outcome, ok, within } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { endJobsIn } from '../jobs/project-jobs.ts';
import { disconnectProject } from '../links/connect.ts';
import { isOfJob, LABEL, type ProjectPlacement, privateDirectory, serviceIn } from '../names.ts';
import type { StopProject } from '../ports.ts';
import { afterStop, beforeRemoval } from '../watch/removal.ts';
import { containersWith, type ProjectContainer } from './engine-api.ts';
import { saveEdits } from './file-edits.ts';
import { removePreStartContainers, runPreStopHooks } from './hooks.ts';
import { listensOutward } from './listeners.ts';
import { removeResources } from './resources.ts';
import { closureOf, DEFAULT_GRACE_MS, RUN_LABEL } from './services.ts';
import { hasHandler, isDeafTo } from './signals.ts';

/** How often a stopping container is looked at. */
const LOOK_MS = 250;
/** How long Docker may take to kill a container after its grace. */
const KILL_MS = 60_000;

export const stopProject: StopProject = async (context, placement, { graceMs }) => {
  const current = await containersWith(context, { [LABEL.project]: placement.name });
  if (!current.ok) return current;
  const lasting = placement.isCopy ? [] : current.value.filter(mayStartAgain);
  const stopped = placement.isCopy ? ok('none') : await stopContainers(context, placement, current.value, graceMs);
  if (!stopped.ok) return stopped;
  const passing = current.value.filter((container) => !lasting.includes(container));
  const removed = await removeContainers(context, placement, passing, graceMs);
  if (!removed.ok) return removed;
  const left = placement.isCopy ? removed : await disconnectProject(context, placement.target);
  if (!left.ok) return left;
  // A stopped container can start again only in the very networks that it had.
  const cleared = lasting.length > 0 ? left : await removeResources(context, { [LABEL.project]: placement.name });
  if (!cleared.ok) return cleared;
  const inMemory = privateDirectory(context, placement.name);
  // A full disk must not keep the stop from ending. The files then stay in memory, and an incident opens.
  if ((await saveEdits({ privateDirectory: inMemory })) === null) await removeTree(inMemory);
  return removed;
};

/** A job's container and a canary serve only once. */
export const mayStartAgain = ({ hasRun, labels }: ProjectContainer): boolean =>
  hasRun && !isOfJob(labels) && serviceIn(labels).owner !== 'canary';

/** Stops these containers of a live project, each after those that need it. */
export async function stopContainers(
  context: ComposeContext,
  { target }: Pick<ProjectPlacement, 'target'>,
  containers: readonly ProjectContainer[],
  graceMs: number,
): Promise<Outcome<'stopped'>> {
  const needsOf = (service: string): readonly string[] =>
    containers
      .filter((one) => one.service === service)
      .flatMap(({ labels }) => labels[RUN_LABEL.needs]?.split(' ') ?? []);
  const needs = (one: string, other: string): boolean => closureOf([one], needsOf).has(other);

  const stops = new Map<ProjectContainer, Promise<Outcome<unknown>>>();
  const stopOnce = (container: ProjectContainer): Promise<Outcome<unknown>> => {
    const { service } = container;
    // Stop dependants first, but ignore circular dependencies, which containers of different releases can have.
    const first = containers.filter((one) => needs(one.service, service) && !needs(service, one.service));
    const stopping =
      stops.get(container) ?? Promise.all(first.map(stopOnce)).then(() => stopContainer(context, container, graceMs));
    stops.set(container, stopping);
    return stopping;
  };

  return forAll(containers, async (container) => {
    const unhooked = await removePreStartContainers(context, container);
    const ended = unhooked.ok ? await stopOnce(container) : unhooked;
    if (ended.ok && container.isRunning) await afterStop(context, target, container.id);
    return ended;
  });
}

async function forAll(
  containers: readonly ProjectContainer[],
  act: (container: ProjectContainer) => Promise<Outcome<unknown>>,
): Promise<Outcome<'stopped'>> {
  const failed = (await Promise.all(containers.map(act))).find((one) => !one.ok);
  return failed?.ok === false ? failed : ok('stopped');
}

/** Stops and removes these containers. Those of a copy are killed at once. */
export async function removeContainers(
  context: ComposeContext,
  { target, isCopy }: Pick<ProjectPlacement, 'target' | 'isCopy'>,
  containers: readonly ProjectContainer[],
  graceMs: number,
): Promise<Outcome<'stopped'>> {
  const ended = isCopy
    ? await forAll(containers, (container) => removePreStartContainers(context, container))
    : await stopContainers(context, { target }, containers, graceMs);
  if (!ended.ok) return ended;

  return forAll(containers, async ({ id }) => {
    const saved = isCopy ? null : await beforeRemoval(context, { target, id });
    if (saved?.ok === false) return saved;
    const path = `/containers/${id}`;
    const removed = await send(context.engine, {
      method: 'DELETE',
      path,
      query: { force: 'true', v: 'true' },
      allow: [404],
    });
    if (removed.ok || !removed.refusal.reason.includes('already in progress')) return removed;
    return send(context.engine, {
      method: 'POST',
      path: `${path}/wait`,
      query: { condition: 'removed' },
      allow: [404],
    });
  });
}

/** Stops a container as Compose does, but kills it at once if its program ignores the stop signal. */
export async function stopContainer(
  context: ComposeContext,
  container: ProjectContainer,
  longestMs: number,
): Promise<Outcome<unknown>> {
  const { id, pid, stopSignal, isRunning, isPaused } = container;
  if (!isRunning) return ok('stopped');
  const path = `/containers/${id}`;
  if (isPaused) await send(context.engine, { method: 'POST', path: `${path}/unpause` });
  const graceMs = container.graceMs ?? Math.min(longestMs, DEFAULT_GRACE_MS);
  await endJobsIn(context, id, longestMs);
  await runPreStopHooks(context, container, graceMs);

  const kill = () => send(context.engine, { method: 'POST', path: `${path}/kill` });
  const hadHandler = await hasHandler(pid, stopSignal);
  if (!hadHandler && (await isDeafTo(pid, stopSignal))) await kill();
  const query = { t: String(Math.ceil(graceMs / 1_000)) };
  const signal = AbortSignal.timeout(graceMs + KILL_MS);
  const stopping = send(context.engine, { method: 'POST', path: `${path}/stop`, query, allow: [304, 404], signal });

  for (;;) {
    const ended = await within(context.timers, LOOK_MS, stopping);
    if (ended !== 'late') return ended;
    // Check again whether the signal is ignored. Node.js has a handler that removes itself and raises the signal again,
    // which PID 1 then ignores. An open port hints at that, because a server that is shutting down closes its port.
    const mayIgnore = !hadHandler || (container.graceMs === null && (await listensOutward(pid)));
    if (mayIgnore && (await isDeafTo(pid, stopSignal))) await kill();
  }
}
