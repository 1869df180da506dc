import type { Socket } from 'node:net';
import { libc } from './libc.ts';

/** The credentials that the kernel recorded when the peer connected or began to listen. */
export interface PeerCredentials {
  readonly pid: number;
  readonly uid: number;
}

/** `SOL_SOCKET` and `SO_PEERCRED` of Linux. */
const [SOCKET_LEVEL, PEER_CREDENTIALS] = [1, 17];

/** The peer of a Unix socket, or `null` if the runtime cannot query it. */
export function peerOf(socket: Socket): PeerCredentials | null {
  const { _handle: handle } = socket as { readonly _handle?: { readonly fd?: number } | null };
  if (handle?.fd === undefined || handle.fd < 0) return null;
  // `struct ucred`: pid, uid and gid.
  const credentials = new Uint32Array(3);
  const size = new Uint32Array([credentials.byteLength]);
  if (libc()?.getsockopt(handle.fd, SOCKET_LEVEL, PEER_CREDENTIALS, credentials, size) !== 0) return null;
  const [pid = 0, uid = 0] = credentials;
  // A pid of 0 means that this is not a Unix socket, or that the peer is in a namespace that we cannot see.
  return pid === 0 ? null : { pid, uid };
}
