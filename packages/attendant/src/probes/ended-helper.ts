import { once } from 'node:events';
import { constants } from 'node:os';
import { connectPinned } from '@idunn/kernel/ownership';
import { bad, type ProbeResult } from '../model/reading.ts';

/**
 * Returns a bad result if the error shows that the helper has ended, and otherwise `null`. A killed helper leaves its
 * socket behind, and the kernel refuses connections to it. The check uses `errno`, because `connectPinned` also sets
 * the same `code` for a socket that it cannot open.
 */
export const endedHelper = (name: string, { errno }: NodeJS.ErrnoException): ProbeResult | null =>
  errno === -constants.errno.ECONNREFUSED ? bad(`the ${name} has ended`, { isHelperGone: true }) : null;

/** `null` unless the port relay has ended. A running relay removes its socket while the program does not listen. */
export function endedPortRelay(path: string): Promise<ProbeResult | null> {
  const socket = connectPinned(path);
  return once(socket, 'connect')
    .then(() => null)
    .catch((error: Error) => endedHelper('port relay', error))
    .finally(() => socket.destroy());
}
