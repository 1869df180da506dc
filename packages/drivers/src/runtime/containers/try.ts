import type { Refusal } from '@idunn/kernel';
import type { DriverTrial } from '../../system/trial.ts';
import { ContainerEngine } from './engine.ts';

const PROVES = 'the image by its digest, and the end of every process of a container';
const UNLABELLED = 'SELinux is on, but does not confine Idunn’s containers: they run with label=disable';

/** Checks that the engine responds, without starting anything. */
export async function tryContainers(socket: string): Promise<DriverTrial> {
  const engine = new ContainerEngine(socket);
  const described = await engine.describe();
  if (!described.ok) return failed(described.refusal);
  const security = await engine.security();
  if (!security.ok) return failed(security.refusal);
  const limit = security.value.hasSelinux ? { limit: UNLABELLED } : {};
  return { kind: 'usable', version: described.value, proves: PROVES, ...limit };
}

const failed = ({ reason, remedy }: Refusal): DriverTrial => ({
  kind: reason.includes('ENOENT') ? 'missing' : 'unusable',
  because: reason,
  remedy,
});
