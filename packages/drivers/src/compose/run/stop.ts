// Stops and removes a project's containers, each after those that depend on it.

import { type Outcome, ok, within } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { disconnectProject } from '../links/connect.ts';
import { LABEL, type ProjectPlacement, privateDirectory } from '../names.ts';
import type { StopProject } from '../ports.ts';
import { beforeRemoval } from '../watch/removal.ts';
import { stayingContainers } from './digests.ts';
import { containersWith, type ProjectContainer } from './engine-api.ts';
import { removePreStartContainers, runPreStopHooks } from './hooks.ts';
import { listensOutward } from './listeners.ts';
import { removeResources } from './resources.ts';
import { closureOf, DEFAULT_GRACE_MS, RUN_LABEL } from './services.ts';
import { hasHandler, isDeafTo } from './signals.ts';

/** How often a stopping container is looked at. */
const LOOK_MS = 250;
/** How long Docker may take to kill a container after its grace. */
const KILL_MS = 60_000;

export const stopProject: StopProject = async (context, placement, { graceMs, keptFor }) => {
  const current = await containersWith(context, { [LABEL.project]: placement.name });
  if (!current.ok) return current;
  const staying = keptFor === undefined ? [] : stayingContainers(keptFor.model, current.value);
  const leaving = current.value.filter((container) => !staying.includes(container));
  const removed = await removeContainers(context, placement, leaving, graceMs);
  if (!removed.ok || keptFor !== undefined) return removed;
  const left = placement.isCopy ? removed : await disconnectProject(context, placement.target);
  if (!left.ok) return left;
  const cleared = await removeResources(context, { [LABEL.project]: placement.name });
  if (!cleared.ok) return cleared;
  await removeTree(privateDirectory(context, placement.name));
  return removed;
};

/** Stops and removes these containers, each after those that need it. Those of a copy are killed at once. */
export async function removeContainers(
  context: ComposeContext,
  { target, isCopy }: Pick<ProjectPlacement, 'target' | 'isCopy'>,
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

  const remove = async (container: ProjectContainer): Promise<Outcome<unknown>> => {
    const { id, service } = container;
    const unhooked = await removePreStartContainers(context, container);
    if (!unhooked.ok) return unhooked;
    if (!isCopy) {
      const ended = await stopOnce(container);
      if (!ended.ok) return ended;
      await beforeRemoval(context, { target, service, id });
    }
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
  };

  const failed = (await Promise.all(containers.map(remove))).find((one) => !one.ok);
  return failed?.ok === false ? failed : ok('stopped');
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
