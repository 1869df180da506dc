import { createWorkloadDriver } from '../activations/driver.ts';
import type { WiredWorkload } from '../attendant/wiring.ts';
import { channelPipe, reachPipe } from './pipe.ts';
import { type WindowsDriverOptions, WindowsSupervisor } from './supervisor.ts';

export const createWindowsDriver = (options: WindowsDriverOptions): WiredWorkload => ({
  ...createWorkloadDriver(options, new WindowsSupervisor(options)),
  socketPath: channelPipe,
  reachPipe,
});
