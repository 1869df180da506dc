import { type Evidence, unknown } from '@idunn/kernel';
import type { ObservedRuntime } from '@idunn/readiness';
import type { EnginePorts } from '../ports/engine-ports.ts';
import type { Replica } from '../records/replica.ts';

/** Looks at a process by its handle; one that is seen is watched from then on. A driver that throws saw nothing. */
export async function look({ workload }: EnginePorts, replica: Replica): Promise<Evidence<ObservedRuntime>> {
  try {
    const process = await workload.observe(replica.handle, replica.release);
    if (process.kind === 'seen') workload.watch(replica.handle);
    return process;
  } catch (fault) {
    return unknown(fault instanceof Error ? fault.message : String(fault));
  }
}
