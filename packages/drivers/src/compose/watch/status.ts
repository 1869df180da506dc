// Reads a project's containers for the status: their state, their usage, and their writes outside volumes.

import { type Plan, projectOf } from '@idunn/config';
import { within } from '@idunn/kernel';
import type { ProjectStatus } from '@idunn/release';
import { processesOfContainer } from '@idunn/system';
import { z } from 'zod';
import { findJson } from '../../runtime/containers/http.ts';
import type { TreeUsage } from '../../runtime/process/usage.ts';
import type { ComposeContext } from '../context.ts';
import { largeFoldersOf } from '../data/folders/seen.ts';
import { readImageList } from '../images/list.ts';
import { imageStatus } from '../images/status.ts';
import { livePlacement } from '../names.ts';
import { unsavedPlaces } from '../outside/record.ts';
import { type DataLedger, readLedger } from '../run/stored.ts';
import { serviceOf } from './containers.ts';
import { type ContainerCircumstances, describeContainers, nameAmong } from './describe.ts';
import { keptFiles } from './kept-sets.ts';
import { writtenPlaces } from './layer.ts';
import { readLaunch } from './notes.ts';
import { usageOfProcesses } from './process-usage.ts';
import { watcherOf } from './watcher.ts';

const HEALTH_OUTPUT = { characters: 300, redactorMs: 500 };

interface StatusRequest extends Omit<ContainerCircumstances, 'outline' | 'nowMs'> {
  /** The plan that serves, or served last. */
  readonly plan: Pick<Plan, 'launch' | 'state'> | null;
  /** Also looks at the images, which costs a call to Docker for each. */
  readonly withImages?: boolean | undefined;
}

export async function projectStatus(
  context: ComposeContext,
  target: string,
  { plan, withImages, ...rest }: StatusRequest,
): Promise<ProjectStatus> {
  const watcher = watcherOf(context);
  const live = await watcher.containers(target);
  const ledger = plan?.state ? await readLedger(livePlacement(context, target, plan.state)).catch(() => null) : null;
  const now = { ...rest, outline: outlineOf(plan, ledger), nowMs: context.clock.wallMs() };
  const unprotected = unsavedPlaces(plan?.state);
  if (!live.ok) return { containers: describeContainers(null, now), unknownBecause: live.refusal.reason, unprotected };

  const noted = live.value.map((container) => {
    const { note, websiteFaults } = watcher.follow(target, container.Id);
    return { container, note, websiteFaults: [...websiteFaults.values()] };
  });
  // The exit code of a container that Idunn has stopped says nothing about the project.
  const shown = noted.filter(({ container, note }) => rest.isSettled || container.State.Running || !note.isAtRest);
  const containers = describeContainers(shown, now);
  for (const one of containers.filter(({ health }) => health === 'unhealthy')) {
    const { Health } = live.value.find((container) => nameAmong(live.value, container) === one.name)?.State ?? {};
    const redact = await within(context.timers, HEALTH_OUTPUT.redactorMs, watcher.secretsOf(target).redactor());
    const output = redact !== 'late' && redact.ok ? redact.value(Health?.Log?.at(-1)?.Output ?? '').trim() : '';
    if (output !== '') one.healthOutput = output.slice(-HEALTH_OUTPUT.characters).toWellFormed();
  }
  const launch = withImages === true ? readLaunch(context, target) : null;
  // The live plan lacks a service that the running deployment adds. Without a name, its image would count as built.
  const added = containers.filter(({ service }) => !now.outline?.services.some(({ name }) => name === service));
  const sealed = launch && added.length > 0 ? await readImageList(context, launch.release) : null;
  for (const one of added) one.image = sealed?.[one.service]?.name ?? null;
  const running = new Map(live.value.map((container) => [serviceOf(container), container.Image]));
  const images = launch && plan && (await imageStatus(context, { ...launch, launch: plan.launch }, running));
  const largeFolders = plan?.state ? await largeFoldersOf(context, target, plan.state) : [];
  const wrongIndexes = Object.entries(ledger?.wrongIndexes ?? {})
    .filter(([directory, { service }]) => ledger?.postgresImages?.[directory] !== undefined && running.has(service))
    .map(([, { reason }]) => reason);
  return {
    containers,
    unprotected,
    ...(largeFolders.length > 0 && { largeFolders }),
    ...(wrongIndexes.length > 0 && { wrongIndexes }),
    ...images,
  };
}

/**
 * The plan's outline of the project, with completed one-offs marked from the ledger. If nothing waits for a service,
 * only its completion shows that it is a one-off.
 */
function outlineOf(plan: Pick<Plan, 'launch'> | null, ledger: DataLedger | null) {
  const outline = projectOf(plan?.launch);
  if (outline === null) return null;
  const completed = new Set(ledger?.oneOffs.map(({ service }) => service));
  const services = outline.services.map((one) => (completed.has(one.name) ? { ...one, isOneOff: true } : one));
  return { ...outline, services };
}

export interface ProjectWrites {
  readonly service: string;
  readonly places: readonly string[];
  /** Where the files of a removed container were saved; `null` while they are in the container. */
  readonly savedIn: string | null;
}

/** What the project's containers wrote outside their volumes, and what was saved of earlier ones. */
export async function projectWrites(context: ComposeContext, target: string): Promise<ProjectWrites[]> {
  const watcher = watcherOf(context);
  const listed = await watcher.containers(target);
  const live = (listed.ok ? listed.value : []).map(async (one) => {
    const places = await writtenPlaces(context, one, watcher.follow(target, one.Id).note.layers);
    return (places ?? []).map((place) => ({ service: serviceOf(one), place }));
  });
  // The replicas of a service write to the same paths, which need naming only once.
  const byService = Map.groupBy((await Promise.all(live)).flat(), ({ service }) => service);
  const saved = await keptFiles(context, target);
  return [
    ...[...byService].map(([service, found]) => ({
      service,
      places: [...new Set(found.map(({ place }) => place))],
      savedIn: null,
    })),
    ...saved.map(({ service, places, files }) => ({ service, places, savedIn: files })),
  ];
}

const stats = z.object({
  cpu_stats: z.object({ cpu_usage: z.object({ total_usage: z.number() }) }),
  memory_stats: z.object({ usage: z.number().optional(), stats: z.record(z.string(), z.number()).optional() }),
});

/**
 * The usage of each running container, as `docker stats` counts it. The list is empty if any container cannot be read,
 * because a partial sum would mislead.
 */
export async function projectUsage(context: ComposeContext, target: string): Promise<Omit<TreeUsage, 'activation'>[]> {
  const listed = await watcherOf(context).containers(target);
  const running = (listed.ok ? listed.value : []).filter(({ State }) => State.Pid > 0);
  const query = { stream: 'false', 'one-shot': 'true' };
  const read = await Promise.all(
    running.map(({ Id }) => findJson(context.engine, { method: 'GET', path: `/containers/${Id}/stats`, query }, stats)),
  );
  if (read.some((one) => !one.ok)) return [];
  return running.flatMap(({ Id, State }, index) => {
    const answer = read[index];
    if (!answer?.ok || answer.value === null) return [];
    const { usage = 0, stats: parts = {} } = answer.value.memory_stats;
    const memoryBytes = Math.max(0, usage - (parts['total_inactive_file'] ?? parts['inactive_file'] ?? 0));
    const cpuMs = answer.value.cpu_stats.cpu_usage.total_usage / 1e6;
    if (cpuMs > 0 && usage > 0) return [{ pid: State.Pid, cpuMs, memoryBytes }];
    // Docker reported 0 for CPU or memory, so take that figure from the container's processes.
    const counted = usageOfProcesses(processesOfContainer(Id, State.Pid));
    return [{ pid: State.Pid, cpuMs: cpuMs || counted.cpuMs, memoryBytes: memoryBytes || counted.memoryBytes }];
  });
}
