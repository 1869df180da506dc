import type { Listener } from '@idunn/kernel/ownership';
import { bad, type ProbeResult } from '../model/reading.ts';
import type { Probing } from './probe.ts';

/**
 * Checks that a probe result came from the program itself. A good response from another process's socket does not
 * count: a port that was free when it was picked may since have been taken (I5, I7).
 */
export async function ofItself(
  finding: ProbeResult,
  { probe, endpoint, socket = null }: Pick<Probing, 'probe' | 'endpoint' | 'socket'>,
  listener: (port: number) => Promise<Listener>,
): Promise<ProbeResult> {
  if (!finding.good || endpoint === null || socket !== null || probe.kind === 'command') return finding;
  const found = await listener(endpoint.port);
  return found.kind === 'other' ? bad(`${finding.said}, and port ${endpoint.port} belongs to ${found.who}`) : finding;
}
