import { once } from 'node:events';
import { connect } from 'node:net';
import type { ListenAddress } from '@idunn/config';
import { isErrno } from '@idunn/kernel';
import { reachable } from '@idunn/router';

const CONNECT_MS = 2_000;

/** Only a refused connection shows that nobody listens (I10). */
export async function nobodyListens({ host, port }: ListenAddress): Promise<boolean> {
  const socket = connect({ host: reachable(host), port, signal: AbortSignal.timeout(CONNECT_MS) });
  const fault = await once(socket, 'connect').catch((error: unknown) => error);
  socket.destroy();
  return isErrno(fault, 'ECONNREFUSED');
}
