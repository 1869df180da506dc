import type { Listener } from '@idunn/kernel/ownership';
import { bad, type ProbeResult } from '../model/reading.ts';
import type { Probing } from './probe.ts';

/**
 * What a finding says of the program itself. A good answer that somebody else's socket gave is none: a port that was
 * free when it was picked may be another's by now (I5, I7).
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
