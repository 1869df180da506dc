import type { Machine } from '@idunn/workload/attending';
import { bad, good, type ProbeResult } from '../model/reading.ts';
import { type Address, connectTo, socketFailureOf } from './address.ts';

/** Checks that a connection is accepted, then closes it gracefully. */
export function probeTcp(at: Address, timeoutMs: number, machine: Machine): Promise<ProbeResult> {
  const where = typeof at.socket === 'string' ? 'its socket' : `port ${at.port}`;
  return new Promise((resolve) => {
    const socket = connectTo(at);
    const finish = (finding: ProbeResult): void => {
      withdraw();
      resolve(finding);
    };
    const withdraw = machine.after(timeoutMs, () => {
      finish(bad(`${where} accepted no connection within ${timeoutMs} ms`));
      socket.destroy();
    });
    socket.on('error', (error) => finish(bad(socketFailureOf(error, at) ?? `${where}: ${error.message}`)));
    socket.on('connect', () => {
      finish(good(`${where} accepted a connection`));
      socket.end(() => socket.destroy());
    });
  });
}
