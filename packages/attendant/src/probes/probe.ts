import {
  type AttendedProbe,
  type LaunchDocument,
  type Machine,
  messageOf,
  realMachine,
} from '@idunn/workload/attending';
import { bad, type ProbeResult } from '../model/reading.ts';
import { probeCommand } from './command.ts';
import { probeHttp } from './http.ts';
import { probeTcp } from './tcp.ts';

export interface Probing {
  readonly probe: AttendedProbe;
  readonly endpoint: LaunchDocument['endpoint'];
  /** Where the program serves in the place of the endpoint's port. */
  readonly socket?: string | null;
  readonly timeoutMs: number;
}

/** Looks at a program once. Whatever goes wrong is a bad finding with its reason, never an exception. */
export async function lookAt(
  { probe, endpoint, socket = null, timeoutMs }: Probing,
  machine: Machine,
): Promise<ProbeResult> {
  try {
    if (probe.kind === 'command') return await probeCommand(probe, timeoutMs, machine);
    if (endpoint === null) return bad('the program has no endpoint to probe');
    return await (probe.kind === 'http'
      ? probeHttp(probe, { ...endpoint, socket }, timeoutMs, machine)
      : probeTcp({ ...endpoint, socket }, timeoutMs, machine));
  } catch (error) {
    return bad(`the probe cannot be carried out: ${messageOf(error)}`);
  }
}

/** The same for the daemon, which looks at providers outside the fleet. */
export const probeAddress = (probing: Probing): Promise<ProbeResult> => lookAt(probing, realMachine);
