// Controls a copy's containers while its data is scrubbed or loaded. Each function throws on failure.
import { pause } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import { orThrow } from '../data/base-backup.ts';
import type { RunnableProject } from '../ports.ts';
import { type RunInContainer, runIn } from '../postgres/containers.ts';
import { containersOf, lastLines, type ProjectContainer } from '../run/engine-api.ts';
import { listensOutward } from '../run/listeners.ts';
import { removeContainers, stopContainer } from '../run/stop.ts';
import { type CopiedServer, runSql } from './servers.ts';

/** How long to wait for a database server, which first recovers or creates its files. */
const SERVER_WAIT = { limitMs: 300_000, lookMs: 250 } as const;
const STOP_MS = 60_000;
const QUOTED_LINES = 3;

export interface RunningCopy {
  readonly context: ComposeContext;
  readonly project: RunnableProject;
  readonly signal: AbortSignal;
}

async function requireRunning({ context, project }: RunningCopy, service: string): Promise<ProjectContainer> {
  const container = orThrow(await containersOf(context, project.placement.name)).find(
    (candidate) => candidate.service === service,
  );
  if (container?.isRunning) return container;
  if (project.model.services[service] === undefined) throw new Error(`production has no container ${service}`);
  if (container === undefined)
    throw new Error(
      `${service} was left out of the copy, as when memory is short. Name it in the website’s depends_on`,
    );
  const lines = await lastLines(context, container, QUOTED_LINES, project.redact);
  throw new Error([`${service} has ended on the copy`, ...lines].join('\n  | '));
}

export const inside =
  (copy: RunningCopy, service: string): RunInContainer =>
  async (argv, options = {}) =>
    runIn(copy.context, (await requireRunning(copy, service)).id, argv, options, copy.signal);

/**
 * Waits until a server is ready. While an image's init scripts run, its server answers on its socket, but does not
 * listen in the network yet.
 */
export async function untilAnswering(copy: RunningCopy, server: CopiedServer): Promise<void> {
  const [{ clock, timers }, { service }] = [copy.context, server];
  let failure: unknown = new Error(`${service} does not listen on the copy`);
  for (const untilMs = clock.monotonicMs() + SERVER_WAIT.limitMs; clock.monotonicMs() < untilMs;) {
    copy.signal.throwIfAborted();
    if (await listensOutward((await requireRunning(copy, service)).pid)) {
      try {
        await runSql(inside(copy, service), server, 'SELECT 1');
        return;
      } catch (error) {
        failure = error;
      }
    }
    await pause(timers, SERVER_WAIT.lookMs, copy.signal);
  }
  throw failure;
}

/** Stops the containers gracefully, so that all their writes reach their files. */
export async function stopAll({ context, project }: RunningCopy): Promise<void> {
  const containers = orThrow(await containersOf(context, project.placement.name));
  await Promise.all(containers.map(async (container) => orThrow(await stopContainer(context, container, STOP_MS))));
}

/** Kills the other containers. After a graceful stop, a program might write back data that it read before the scrub. */
export async function killExcept({ context, project }: RunningCopy, services: readonly string[]): Promise<void> {
  const containers = orThrow(await containersOf(context, project.placement.name));
  const others = containers.filter(({ service }) => !services.includes(service));
  orThrow(await removeContainers(context, project.placement, others, 0));
}
