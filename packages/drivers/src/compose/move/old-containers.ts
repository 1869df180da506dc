// Stops the old project's containers for good, and starts them again as they were.

import { type Outcome, ok, pause } from '@idunn/kernel';
import { send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { inspectContainer, passesHealthCheck } from '../run/engine-api.ts';
import { DEFAULT_GRACE_MS } from '../run/services.ts';
import { stopContainer } from '../run/stop.ts';
import { readMoveNote, updateMoveNote } from './note.ts';
import { type PlainContainer, plainContainers } from './plain-project.ts';

/** How long a container's dependants wait for its health check. */
const HEALTH = { limitMs: 60_000, lookMs: 250 } as const;
const NO_RESTART = { Name: 'no', MaximumRetryCount: 0 };

interface Move {
  readonly context: ComposeContext;
  readonly target: string;
  /** The old project's name. */
  readonly from: string;
}

/** Groups containers so that each depends only on earlier groups. Circular dependencies come last. Pure. */
export function inStartOrder<T extends Pick<PlainContainer, 'service' | 'needs'>>(all: readonly T[]): (readonly T[])[] {
  const independent = all.filter(({ needs }) => !all.some(({ service }) => needs.includes(service)));
  if (independent.length === 0) return all.length === 0 ? [] : [all];
  return [independent, ...inStartOrder(all.filter((container) => !independent.includes(container)))];
}

const setPolicy = (context: ComposeContext, id: string, policy: PlainContainer['policy']): Promise<Outcome<unknown>> =>
  send(context.engine, {
    method: 'POST',
    path: `/containers/${id}/update`,
    body: { RestartPolicy: policy },
    allow: [404],
  });

/** Notes how the old containers are now, so that `restartOld` can undo this, and then stops the chosen ones. */
export async function stopOld(
  { context, target, from }: Move,
  isChosen?: (container: PlainContainer) => boolean,
): Promise<Outcome<readonly PlainContainer[]>> {
  const listed = await plainContainers(context, from);
  if (!listed.ok) return listed;
  const currentStates = listed.value.map(
    (container) => [container.id, { policy: container.policy, wasRunning: container.isRunning }] as const,
  );
  // Earlier notes win, because a repeated call would see the restart policies that the first call has removed.
  await updateMoveNote(context, target, (note) => ({
    ...note,
    containers: { ...Object.fromEntries(currentStates), ...note.containers },
  }));
  return stopForGood(context, listed.value, isChosen);
}

/** Removes every container's restart policy, so that no boot brings it back, and stops the chosen ones. */
export async function stopForGood(
  context: ComposeContext,
  containers: readonly PlainContainer[],
  isChosen: (container: PlainContainer) => boolean = () => true,
): Promise<Outcome<readonly PlainContainer[]>> {
  for (const { id } of containers.filter(({ policy }) => !['', NO_RESTART.Name].includes(policy.Name))) {
    const updated = await setPolicy(context, id, NO_RESTART);
    if (!updated.ok) return updated;
  }

  const stop = async ({ id }: PlainContainer): Promise<Outcome<unknown>> => {
    const container = await inspectContainer(context, id);
    return container.ok && container.value ? stopContainer(context, container.value, DEFAULT_GRACE_MS) : container;
  };
  for (const group of inStartOrder(containers.filter(isChosen)).toReversed()) {
    const failed = (await Promise.all(group.map(stop))).find((result) => !result.ok);
    if (failed !== undefined) return failed;
  }
  return ok(containers);
}

/** Undoes `stopOld`. Returns a sentence for each container that did not come back. */
export async function restartOld({ context, target, from }: Move): Promise<Outcome<readonly string[]>> {
  const { containers: savedStates } = await readMoveNote(context, target);
  const listed = await plainContainers(context, from);
  if (!listed.ok) return listed.refusal.code === 'compose-invalid' ? ok([`${from} has no containers left.`]) : listed;
  const failures: string[] = [];
  for (const group of inStartOrder(listed.value)) {
    for (const { id, service, isOneOff } of group) {
      const before = savedStates[id];
      if (before === undefined || isOneOff) continue;
      const results = [await setPolicy(context, id, before.policy)];
      if (before.wasRunning)
        results.push(await send(context.engine, { method: 'POST', path: `/containers/${id}/start`, allow: [304] }));
      const failed = results.find((result) => !result.ok);
      if (failed === undefined) continue;
      if (failed.refusal.code === 'container-engine-unreachable') return failed;
      failures.push(
        `The old container ${service} did not come back: ${failed.refusal.reason} ` +
          `Run docker compose up -d --force-recreate in the directory of ${from}.`,
      );
    }
    const needed = group.filter(({ service }) => listed.value.some(({ needs }) => needs.includes(service)));
    await Promise.all(needed.map(({ id }) => untilHealthy(context, id)));
  }
  return ok(failures);
}

async function untilHealthy(context: ComposeContext, id: string): Promise<void> {
  const signal = AbortSignal.timeout(HEALTH.limitMs);
  while (!signal.aborted) {
    const inspected = await inspectContainer(context, id);
    if (!inspected.ok || !inspected.value?.isRunning || inspected.value.health === null) return;
    if (await passesHealthCheck(context, inspected.value, signal)) return;
    await pause(context.timers, HEALTH.lookMs, signal);
  }
}
