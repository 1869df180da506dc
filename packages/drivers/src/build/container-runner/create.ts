import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { processesOfContainer } from '@idunn/system';
import type { ContainerEngine, ContainerSpec } from '../../runtime/containers/index.ts';

const LIMITS = { Memory: 'memoryBytes', PidsLimit: 'processes', CpuQuota: 'cpuMillis' } as const;

/**
 * Creates a container and verifies its limits, because a container engine drops a limit that it cannot enforce, with at
 * most a warning.
 */
export async function createLimited(
  engine: ContainerEngine,
  name: string,
  spec: ContainerSpec,
): Promise<Outcome<unknown>> {
  const created = await engine.create(name, spec);
  const inspected = created.ok ? await engine.inspect(name) : created;
  if (!inspected.ok) return inspected;
  const isDropped = (field: string): boolean =>
    field in spec.HostConfig && spec.HostConfig[field] !== inspected.value?.HostConfig[field];
  const [, limit] = Object.entries(LIMITS).find(([field]) => isDropped(field)) ?? [];
  if (limit === undefined) return inspected;
  return refused(refusal('limit-not-enforceable', `The container engine cannot enforce the limit ${limit}.`));
}

/**
 * Registers a started container's processes as background work, so that live services take priority. Returns the pid of
 * its first process, or 0 if the container has ended.
 */
export async function addToBackground(engine: ContainerEngine, name: string): Promise<Outcome<number>> {
  const inspected = await engine.inspect(name);
  if (!inspected.ok) return inspected;
  if (inspected.value === null) return ok(0);
  const { Id, State } = inspected.value;
  backgroundWork.getStore()?.addProcesses(async () => processesOfContainer(Id, State.Pid));
  return ok(State.Pid);
}
