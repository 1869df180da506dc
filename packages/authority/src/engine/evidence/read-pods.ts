import { absent, type Evidence, messageOf, unknown } from '@idunn/kernel';
import { machineFor } from '../../ports/engine-ports.ts';
import { rethrowSilence } from '../../ports/machine-link.ts';
import type { PodSetReport } from '../../ports/pod-port.ts';
import type { Replica } from '../../records/replica.ts';
import { type EngineCore, readOn } from '../core.ts';

/** Reads an activation's pods. If the driver throws, the result is `unknown` (I10). */
export async function readPods(
  core: EngineCore,
  { document }: Pick<Replica, 'document'>,
): Promise<Evidence<PodSetReport>> {
  const { target, activation } = document;
  const { workload } = machineFor(core.ports, target);
  try {
    return await readOn(core, target, async () => workload.pods?.(target, activation) ?? absent);
  } catch (fault) {
    rethrowSilence(fault);
    return unknown(messageOf(fault));
  }
}
