// One start of a project on its copy: the containers, their health checks, and the websites.

import { type HealthContract, projectOf } from '@idunn/config';
import { backgroundWork, workTimers } from '@idunn/kernel/helper';
import type { ReleaseProgress } from '@idunn/release';
import { kernelFile } from '@idunn/system';
import { LABEL } from '../names.ts';
import { withCopiedPlaces } from '../outside/on-copy.ts';
import type { RunnableProject, StartOrders, StartReport } from '../ports.ts';
import { inspectContainer } from '../run/engine-api.ts';
import { ensureResources } from '../run/resources.ts';
import { mapValues } from '../run/services.ts';
import { startProject } from '../run/start.ts';
import type { IsolatedCopy } from './copy.ts';
import { diagnose } from './diagnosis.ts';
import { hostPathsOf, isolateModel } from './isolate.ts';
import type { LeftOut, ProjectShape } from './selection.ts';
import { withoutServices } from './services.ts';
import { makeStandIns } from './stand-ins.ts';
import { untilIdle } from './usage.ts';
import type { StartFailure } from './verdict.ts';
import { CopyVisitor } from './visitor.ts';

/** The time limit allows for a long migration. A copy that does nothing for this long will not get healthy. */
const IDLE = { leastMs: 30_000, shareOfLimit: 1 / 15 } as const;

export interface CopyStart {
  /** As `prepareProject` made it for the copy's placement. */
  readonly project: RunnableProject;
  readonly health: HealthContract;
  readonly hasNetwork: boolean;
  readonly leftOut: LeftOut;
  /** If several containers fail, these are suspected first. */
  readonly changed: readonly string[];
  readonly runsOneOffs: boolean;
  readonly timeoutMs: number;
  readonly progress?: ReleaseProgress | undefined;
}

export interface StartedCopy extends StartReport, Pick<CopyStart, 'changed'> {
  readonly ok: true;
  /** The project, with its isolated model. */
  readonly project: RunnableProject;
  /** The helper that reaches the copy's websites. It ends when the start's signal aborts. */
  readonly visitor: CopyVisitor;
  readonly tookMs: number;
}

export interface NotStarted {
  readonly ok: false;
  readonly failure: StartFailure;
}

export const websiteOf = ({ launch }: Pick<RunnableProject, 'launch'>): string | null =>
  projectOf(launch)?.website?.service ?? null;

/** The services behind the first website and behind the further ones. */
export const websiteServices = (
  release: Pick<RunnableProject, 'launch'>,
): Pick<ProjectShape, 'website' | 'further'> => ({
  website: websiteOf(release),
  further: Object.values(projectOf(release.launch)?.websites ?? {}).map(({ service }) => service),
});

/** The project with a model that reaches nothing real (C2). */
export async function isolated(
  { context, placement, standIns: directory, providers = [], sharesOn }: IsolatedCopy,
  { project, leftOut, hasNetwork }: Pick<CopyStart, 'project' | 'leftOut' | 'hasNetwork'>,
): Promise<RunnableProject> {
  const model = await withCopiedPlaces(withoutServices(project.model, [...leftOut.keys()]), placement);
  const standIns = await makeStandIns(hostPathsOf(model, placement), directory);
  const owner = sharesOn ?? (providers.length > 0 ? placement : undefined);
  return {
    ...project,
    model: isolateModel(model, { fleet: context.fleet, placement, hasNetwork, standIns }),
    ...(owner && { sharesOn: owner }),
  };
}

/**
 * Creates the copy's networks ahead of its start, because they need no data. The start creates what is missing, so it
 * also reports any failure.
 */
export async function createNetworks({ context, placement }: IsolatedCopy, start: CopyStart): Promise<void> {
  const { services, networks = {} } = withoutServices(start.project.model, [...start.leftOut.keys()]);
  const unmounted = { services: mapValues(services, (service) => ({ ...service, volumes: [] })), networks };
  const isolation = { fleet: context.fleet, placement, hasNetwork: start.hasNetwork, standIns: new Map() };
  await ensureResources(context, isolateModel(unmounted, isolation), placement);
}

/**
 * Registers the copy's processes with the current background work, which can then lower their priority and kill them if
 * memory or disk space runs short.
 */
export function yieldCopy({ context, placement }: IsolatedCopy): void {
  const pids = new Map<string, number>();
  // This is asked four times a second, so a container is inspected only if it is new or has been restarted.
  backgroundWork.getStore()?.addProcesses(async () => {
    const listed = await context.engine.list({ [LABEL.project]: placement.name });
    const running = listed.ok ? listed.value.filter(({ State }) => State === 'running') : [];
    const found = running.map(async ({ Id: id }) => {
      if (kernelFile(`/proc/${pids.get(id)}/cgroup`).includes(id)) return pids.get(id) ?? 0;
      const inspected = await inspectContainer(context, id);
      const pid = (inspected.ok && inspected.value?.pid) || 0;
      pids.set(id, pid);
      return pid;
    });
    return (await Promise.all(found)).filter((pid) => pid > 0);
  });
}

/** Starts the project on its copy. Containers of the copy that the model has unchanged keep running. */
export async function startIsolated(
  copy: IsolatedCopy,
  start: CopyStart,
  signal: AbortSignal,
): Promise<StartedCopy | NotStarted> {
  const { context } = copy;
  const { runsOneOffs, timeoutMs, progress } = start;
  const project = await isolated(copy, start);
  const visitor = new CopyVisitor(context, start.health, signal);
  const overdue = new AbortController();
  const withdraw = workTimers(context.timers).after(timeoutMs, () => overdue.abort());
  const idleMs = Math.max(IDLE.leastMs, IDLE.shareOfLimit * timeoutMs);
  // An app may be idle while its migration works in a provider's database.
  const watched = [copy, ...(copy.providers ?? [])].map(({ placement }) => placement.name);
  void untilIdle(context, watched, idleMs, overdue.signal).then(() => overdue.abort());
  const beganMs = context.clock.monotonicMs();
  const orders: StartOrders = {
    runsOneOffs,
    isServing: (address, website) => visitor.isServing(address, website),
    progress: (note) => progress?.({ ...note, step: 'health check' }),
  };
  const started = await startProject(context, project, orders, AbortSignal.any([signal, overdue.signal, visitor.lost]));
  const tookMs = context.clock.monotonicMs() - beganMs;
  const lateMs = overdue.signal.aborted ? tookMs : null;
  withdraw();
  overdue.abort();
  if (started.ok) return { ok: true, ...started.value, project, changed: start.changed, visitor, tookMs };
  visitor.close();
  if (visitor.lost.aborted)
    return {
      ok: false,
      failure: { kind: 'other', service: null, because: String(visitor.lost.reason), lastLines: [] },
    };
  const facts = { refusal: started.refusal, changed: start.changed, website: websiteOf(project) };
  return { ok: false, failure: await diagnose(context, project, { ...facts, lateMs }, signal) };
}
