// Watches whether the containers that run in the live version keep running on the copy.
import type { InspectedProcess, ProcessOrders, ReplayedPage } from '@idunn/authority';
import { pause } from '@idunn/kernel';
import { EXIT_WATCH, type WatchedProgram, watchExits } from '@idunn/kernel/helper';
import { withDescendants } from '@idunn/system';
import type { ComposeContext } from '../context.ts';
import { projectName } from '../names.ts';
import { containersOf, lastLines, type ProjectContainer } from '../run/engine-api.ts';
import { ContainerFeed } from '../run/feed.ts';
import { listensOutward } from '../run/listeners.ts';
import { outlineOf, type ServiceOutline } from '../run/outline.ts';
import { describeExit, restartContainer } from '../run/starting.ts';
import { readLedger } from '../run/stored.ts';
import type { StartedCopy } from './start.ts';
import { lacksNetwork } from './verdict.ts';

const LAST_LINES = 20;
/** How long a reading of the containers is reused if no event has come since. */
const READ_AGAIN_MS = 1_000;

interface CopyWatch {
  readonly context: ComposeContext;
  readonly started: StartedCopy;
  readonly orders: ProcessOrders;
  readonly feed: ContainerFeed;
}

/** Returns one entry for each container. `pages` are the responses that the copy has given. */
export async function watchContainers(
  context: ComposeContext,
  started: StartedCopy,
  { orders, pages }: { readonly orders: ProcessOrders; readonly pages: readonly ReplayedPage[] },
  signal: AbortSignal,
): Promise<readonly InspectedProcess[]> {
  const { project } = started;
  using feed = new ContainerFeed(context, project.placement.name);
  const [onCopy, live] = await Promise.all([
    feed.opened.then(() => feed.containers(0)),
    containersOf(context, projectName(context, project.target)),
  ]);
  if (!onCopy.ok || !live.ok) return [];
  const running = live.value.filter(({ isRunning }) => isRunning);
  // Of a project that is down or asleep, the ledger knows which containers did not last.
  const ledger = running.length === 0 ? await readLedger(project.placement) : null;
  const runsLive = (name: string): boolean =>
    ledger === null
      ? running.some(({ service }) => service === name)
      : !ledger.failing?.includes(name) && !ledger.oneOffs.some(({ service }) => service === name);
  // A website that a request has brought down is judged by its pages.
  const hasFaults = pages.some(({ fault }) => fault === 'drop' || fault === 'hang');
  const services = outlineOf(project).filter(({ name, isOneOff, isWebsite }) =>
    orders.suspects ? Object.hasOwn(orders.suspects, name) : runsLive(name) && !isOneOff && !(isWebsite && hasFaults),
  );
  const watched = services.flatMap((service) =>
    onCopy.value.filter((one) => one.service === service.name).map((container) => ({ service, container })),
  );
  const watch = { context, started, orders, feed };
  const programs = await Promise.all(watched.map(({ service, container }) => programOf(watch, service, container)));
  const ends = await watchExits(programs, {
    pause: (ms) => pause(context.timers, ms, signal).then(() => !signal.aborted),
  });
  const results = ends.map(async ({ exit, ...end }, at) => {
    const container = watched[at]?.container;
    if (exit === undefined || container === undefined) return end;
    return { ...end, exit: { ...exit, lastLines: await lastLines(context, container, LAST_LINES, project.redact) } };
  });
  return Promise.all(results);
}

async function programOf(
  { context, started, orders, feed }: CopyWatch,
  service: ServiceOutline,
  first: ProjectContainer,
): Promise<WatchedProgram> {
  const { project, changed, steady } = started;
  const { name } = service;
  // Only a rehearsal knows which services have changed.
  const mayHaveChanged = changed.length === 0 || changed.includes(name);
  const isWorker = mayHaveChanged && !service.isWebsite && !(first.isRunning && (await listensOutward(first.pid)));
  // A worker that has crashed during the start may be between two crashes.
  const ownMs = steady.includes(name) ? orders.leastMs : EXIT_WATCH.busyMs;
  const parents = new Map<number, number>();
  let container = first;
  return {
    name,
    leastMs: orders.suspects?.[name] ?? (isWorker ? ownMs : 0),
    awaitsIdle: isWorker,
    pids: () => withDescendants([container.pid], parents),
    async look() {
      const read = await feed.containers(READ_AGAIN_MS);
      container = (read.ok && read.value.find(({ id }) => id === first.id)) || container;
      const { isRunning, startedAtMs, finishedAtMs } = container;
      const ranMs = Math.max(0, (isRunning ? context.clock.wallMs() : finishedAtMs) - startedAtMs);
      return { ranMs, exit: isRunning ? null : describeExit(container) };
    },
    async restart() {
      if (orders.suspects !== undefined) return false;
      if (lacksNetwork({ lastLines: await lastLines(context, container, LAST_LINES, project.redact) })) return false;
      const restarted = await restartContainer(context, project.placement, service, first.id);
      // Docker's event may come late, and the old reading would count as a second exit.
      return restarted.ok && (await feed.containers(0)).ok;
    },
  };
}
