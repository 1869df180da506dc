// Stops the old project's containers for good, and starts them again as they were.
import { type Outcome, ok, pause } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { inspectContainer, passesHealthCheck, send } from '../run/engine-api.ts';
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
  const first = all.filter(({ needs }) => !all.some(({ service }) => needs.includes(service)));
  if (first.length === 0) return all.length === 0 ? [] : [all];
  return [first, ...inStartOrder(all.filter((one) => !first.includes(one)))];
}

const setPolicy = (context: ComposeContext, id: string, policy: PlainContainer['policy']): Promise<Outcome<unknown>> =>
  send(context, { method: 'POST', path: `/containers/${id}/update`, body: { RestartPolicy: policy }, allow: [404] });

/** Removes every container's restart policy, so that no boot brings it back, and stops the chosen ones. */
export async function stopOld(
  { context, target, from }: Move,
  isChosen: (container: PlainContainer) => boolean = () => true,
): Promise<Outcome<unknown>> {
  const found = await plainContainers(context, from);
  if (!found.ok) return found;
  const now = found.value.map((one) => [one.id, { policy: one.policy, wasRunning: one.isRunning }] as const);
  // Earlier notes win, because a repeated call would see the restart policies that the first call has removed.
  await updateMoveNote(context, target, (note) => ({
    ...note,
    containers: { ...Object.fromEntries(now), ...note.containers },
  }));
  for (const { id } of found.value.filter(({ policy }) => !['', NO_RESTART.Name].includes(policy.Name))) {
    const set = await setPolicy(context, id, NO_RESTART);
    if (!set.ok) return set;
  }
  const stop = async ({ id }: PlainContainer): Promise<Outcome<unknown>> => {
    const container = await inspectContainer(context, id);
    return container.ok && container.value ? stopContainer(context, container.value, DEFAULT_GRACE_MS) : container;
  };
  for (const group of inStartOrder(found.value.filter(isChosen)).toReversed()) {
    const failed = (await Promise.all(group.map(stop))).find((one) => !one.ok);
    if (failed !== undefined) return failed;
  }
  return ok('stopped');
}

/** Undoes `stopOld`. Returns a sentence for each container that did not come back. */
export async function restartOld({ context, target, from }: Move): Promise<Outcome<readonly string[]>> {
  const { containers: noted } = await readMoveNote(context, target);
  const found = await plainContainers(context, from);
  if (!found.ok) return found.refusal.code === 'compose-invalid' ? ok([`${from} has no containers left.`]) : found;
  const failures: string[] = [];
  for (const group of inStartOrder(found.value)) {
    for (const { id, service, isOneOff } of group) {
      const before = noted[id];
      if (before === undefined || isOneOff) continue;
      const results = [await setPolicy(context, id, before.policy)];
      if (before.wasRunning)
        results.push(await send(context, { method: 'POST', path: `/containers/${id}/start`, allow: [304] }));
      const failed = results.find((one) => !one.ok);
      if (failed === undefined) continue;
      if (failed.refusal.code === 'container-engine-unreachable') return failed;
      failures.push(
        `The old container ${service} did not come back: ${failed.refusal.reason} ` +
          `Run docker compose up -d --force-recreate in the directory of ${from}.`,
      );
    }
    const needed = group.filter(({ service }) => found.value.some(({ needs }) => needs.includes(service)));
    await Promise.all(needed.map(({ id }) => untilHealthy(context, id)));
  }
  return ok(failures);
}

async function untilHealthy(context: ComposeContext, id: string): Promise<void> {
  const signal = AbortSignal.timeout(HEALTH.limitMs);
  while (!signal.aborted) {
    const found = await inspectContainer(context, id);
    if (!found.ok || !found.value?.isRunning || found.value.health === null) return;
    if (await passesHealthCheck(context, found.value, signal)) return;
    await pause(context.timers, HEALTH.lookMs, signal);
  }
}
