import type { DriverTrial } from '../trial.ts';
import { ContainerEngine } from './engine.ts';

/** Asks the engine who it is. It starts nothing. */
export async function tryContainers(socket: string): Promise<DriverTrial> {
  const described = await new ContainerEngine(socket).describe();
  if (described.ok) {
    const proves = 'the image by its digest, and the end of every process of a container';
    return { kind: 'usable', version: described.value, proves };
  }
  const { reason, remedy } = described.refusal;
  return { kind: reason.includes('ENOENT') ? 'missing' : 'unusable', because: reason, remedy };
}
