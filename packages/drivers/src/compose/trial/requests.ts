// Sends real requests to a project that has started on its copy.
import type { InspectionOrders, ReplayedPage } from '@idunn/authority';
import { withDescendants } from '@idunn/system';
import { call, readFrames, textOf } from '../../runtime/containers/http.ts';
import { linesOf } from '../../runtime/logs/failure-log.ts';
import { withOutput } from '../../runtime/rehearsal/start/replay.ts';
import type { ComposeContext } from '../context.ts';
import { containersOf, type ProjectContainer } from '../run/engine-api.ts';
import type { StartedCopy } from './start.ts';
import type { ReplayedOnCopy } from './visitor.ts';

/** The most log lines that are read of each container. */
const LOG_LINES = 5_000;

interface LogLine {
  /** By the wall clock. */
  readonly atMs: number;
  readonly text: string;
}

/** Replays the requests. Returns `null` if the project has no website that could be reached. */
export async function sendRequests(
  context: ComposeContext,
  { project, visitor }: StartedCopy,
  orders: InspectionOrders,
): Promise<{ readonly pages: readonly ReplayedPage[]; readonly requestsMs: number } | null> {
  const seen = await containersOf(context, project.placement.name);
  const containers = seen.ok ? seen.value.filter(({ isRunning }) => isRunning) : [];
  const roots = containers.map(({ pid }) => pid);
  const pids = withDescendants(roots, new Map());
  const [beganMs, beganAtMs] = [context.clock.monotonicMs(), context.clock.wallMs()];
  const replayed = await replayInTurns(context, visitor, orders, pids);
  if (replayed === null) return null;
  const { pages, tries } = replayed;
  const requestsMs = context.clock.monotonicMs() - beganMs;
  if (pages.every(({ fault }) => fault === null)) return { pages, requestsMs };
  const logs = containers.map(async (container) => {
    const prefix = containers.length > 1 ? `${container.service} | ` : '';
    const lines = await logSince(context, container, beganAtMs);
    // A secret may have several lines, so the lines are redacted together.
    const texts = linesOf(project.redact(lines.map(({ text }) => `${text}\n`).join('')));
    return texts.map((text, at) => ({ atMs: lines[at]?.atMs ?? beganAtMs, text: prefix + text }));
  });
  const marks = tries.map(({ index, atMs }) => ({
    atMs: Math.floor(beganAtMs + atMs - beganMs),
    text: `idunn: request ${index}`,
  }));
  const merged: LogLine[] = [...marks, ...(await Promise.all(logs)).flat()];
  const log = merged.toSorted((one, other) => one.atMs - other.atMs).map(({ text }) => `${text}\n`);
  return { pages: withOutput(pages, log.join('')), requestsMs };
}

const NOT_REQUESTED: ReplayedPage = {
  status: null,
  fault: null,
  location: null,
  neededNetwork: false,
  tries: 0,
  output: [],
};

/** Replays one website after the other, so that the containers' output can be matched with a request. */
export async function replayInTurns(
  { clock }: { readonly clock: Pick<ComposeContext['clock'], 'monotonicMs'> },
  visitor: Pick<StartedCopy['visitor'], 'replay'>,
  { requests, repeated }: InspectionOrders,
  pids: readonly number[],
): Promise<ReplayedOnCopy | null> {
  const byWebsite = [...Map.groupBy(requests.entries(), ([, { website }]) => website)];
  const [pages, tries]: [ReplayedPage[], ReplayedOnCopy['tries']] = [[], []];
  const beganMs = clock.monotonicMs();
  let isReached = false;
  for (const [done, [website, own]] of byWebsite.entries()) {
    const turn = { spentMs: clock.monotonicMs() - beganMs, websites: byWebsite.length - done };
    const replayed = await visitor.replay(website, { requests: own.map(([, one]) => one), repeated, turn }, pids);
    if (replayed === null) continue;
    isReached = true;
    const indexOf = (at: number): number => own[at]?.[0] ?? 0;
    for (const [at, page] of replayed.pages.entries()) pages[indexOf(at)] = page;
    tries.push(...replayed.tries.map(({ index, atMs }) => ({ index: indexOf(index), atMs })));
  }
  return isReached ? { pages: Array.from(pages, (page) => page ?? NOT_REQUESTED), tries } : null;
}

/** Reads a container's log lines, not yet redacted. Returns none if they cannot be read. */
async function logSince(
  { engine }: ComposeContext,
  container: ProjectContainer,
  sinceMs: number,
): Promise<readonly LogLine[]> {
  const since = (sinceMs / 1_000).toFixed(3);
  const query = { stdout: 'true', stderr: 'true', timestamps: 'true', tail: String(LOG_LINES), since };
  const path = `/containers/${container.id}/logs`;
  const log = await call(engine.socket, { method: 'GET', path, query }, async (answer) => {
    if (container.hasTerminal) return textOf(answer);
    const frames: Buffer[] = [];
    await readFrames(answer, (bytes) => frames.push(bytes));
    return Buffer.concat(frames).toString();
  });
  return linesOf(log.ok ? log.value : '').map((line) => {
    const end = line.indexOf(' ');
    return { atMs: Date.parse(line.slice(0, end)), text: line.slice(end + 1) };
  });
}
