// Measures the memory and CPU time of a project's containers. The memory estimates what a copy will need, and the CPU
// time tells whether a copy is still busy.

import { pause } from '@idunn/kernel';
import { workTimers } from '@idunn/kernel/helper';
import { availableMemory, figureOf, kernelFile, processesOfContainer } from '@idunn/system';
import { z } from 'zod';
import { readJson } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { LABEL, projectName } from '../names.ts';
import { inspectContainer } from '../run/engine-api.ts';
import { usageOfProcesses } from '../watch/process-usage.ts';
import { watchCrashLoops } from './crash-loops.ts';

/** Probes, health checks and idle servers use less than this share of a core. A migration or a recovery uses more. */
const IDLE = { share: 0.05, samples: 4 } as const;

const statsSchema = z.object({
  memory_stats: z.object({ stats: z.record(z.string(), z.number()).default({}), limit: z.number().optional() }),
  cpu_stats: z.object({ cpu_usage: z.object({ total_usage: z.number() }) }),
});

interface ContainerUsage {
  readonly id: string;
  readonly service: string;
  /** The memory in use, without caches that the kernel can drop. `null` if Docker does not report it. */
  readonly memoryBytes: number | null;
  /** Its memory limit, or the machine's memory if it has none. */
  readonly limitBytes?: number | undefined;
  /** The CPU time since the container's start, or 0 if it is not known. */
  readonly cpuMs: number;
}

/**
 * The usage of each running container. It serves only for estimates, so the list is empty if Docker does not answer.
 */
export async function usageOf(context: ComposeContext, project: string): Promise<readonly ContainerUsage[]> {
  const listed = await context.engine.list({ [LABEL.project]: project });
  const running = listed.ok ? listed.value.filter(({ State }) => State === 'running') : [];
  const query = { stream: 'false', 'one-shot': 'true' };
  const reads = running.map(async ({ Id: id, Labels: { [LABEL.service]: service = '' } }) => {
    const read = await readJson(context.engine, { method: 'GET', path: `/containers/${id}/stats`, query }, statsSchema);
    if (!read.ok) return { id, service, memoryBytes: null, cpuMs: 0 };
    // The names differ between the two versions of control groups.
    const {
      anon,
      total_rss: privateBytes = anon,
      shmem = 0,
      total_shmem: sharedBytes = shmem,
    } = read.value.memory_stats.stats;
    const cpuMs = read.value.cpu_stats.cpu_usage.total_usage / 1e6 || (await cpuOfProcesses(context, id));
    const memoryBytes = privateBytes === undefined ? null : privateBytes + sharedBytes;
    return { id, service, memoryBytes, limitBytes: read.value.memory_stats.limit, cpuMs };
  });
  return Promise.all(reads);
}

async function cpuOfProcesses(context: ComposeContext, id: string): Promise<number> {
  const inspected = await inspectContainer(context, id);
  const pids = inspected.ok && inspected.value !== null ? processesOfContainer(id, inspected.value.pid) : [];
  // A small program may not have used one tick yet, and 0 would mean unknown.
  return pids.length === 0 ? 0 : Math.max(1, usageOfProcesses(pids).cpuMs);
}

/** The bytes that each live service uses now, as far as they are known. */
export async function memoryOfServices(
  context: ComposeContext,
  target: string,
  project: string = projectName(context, target),
): Promise<ReadonlyMap<string, number>> {
  const bytes = new Map<string, number>();
  for (const { service, memoryBytes } of await usageOf(context, project)) {
    if (memoryBytes !== null) bytes.set(service, (bytes.get(service) ?? 0) + memoryBytes);
  }
  return bytes;
}

/** The free memory, including free swap, as for all background work. */
export const freeMemoryBytes = (): number =>
  (availableMemory()?.availableBytes ?? Infinity) + figureOf(kernelFile('/proc/meminfo'), 'SwapFree') * 1_024;

type CpuSample = readonly Pick<ContainerUsage, 'id' | 'cpuMs'>[];

/**
 * Whether the containers used almost no CPU between two samples. A container that is new, or whose CPU time is unknown,
 * counts as busy. Pure.
 */
export function wasIdle(before: CpuSample, after: CpuSample, elapsedMs: number): boolean {
  const used = after.map(({ id, cpuMs }) => {
    const earlierMs = before.find((sample) => sample.id === id)?.cpuMs ?? 0;
    return earlierMs === 0 || cpuMs < earlierMs ? Infinity : cpuMs - earlierMs;
  });
  return used.length > 0 && used.reduce((sum, ms) => sum + ms) < IDLE.share * elapsedMs;
}

/**
 * Resolves once the projects' containers have been idle for `idleMs`, or when the signal aborts. The work of a
 * container that only repeats a failure does not count.
 */
export async function untilIdle(
  context: ComposeContext,
  projects: readonly string[],
  idleMs: number,
  signal: AbortSignal,
): Promise<void> {
  const timers = workTimers(context.timers);
  const crashLoops = projects.map((project) => watchCrashLoops(context, project));
  let before: CpuSample = [];
  for (let idleSamples = 0; idleSamples < IDLE.samples;) {
    await pause(timers, idleMs / IDLE.samples, signal);
    if (signal.aborted) return;
    const after = (await Promise.all(projects.map((project) => usageOf(context, project)))).flat();
    const looping = await Promise.all(crashLoops.map((look) => look()));
    const working = after.filter(({ id }) => !looping.some((ids) => ids.has(id)));
    const isIdle = working.length === 0 ? after.length > 0 : wasIdle(before, working, idleMs / IDLE.samples);
    idleSamples = isIdle ? idleSamples + 1 : 0;
    before = after;
  }
}
