import { closeSync, readSync, writeSync } from 'node:fs';
import { libc } from './libc.ts';

/** A TCP socket that listens, as a row of /proc/net/tcp or tcp6 describes it. */
export interface ListeningSocket {
  readonly socket: string;
  /** In hexadecimal, each four bytes in the machine's order. */
  readonly address: string;
  readonly port: number;
  readonly uid: number;
}

/** The numbers and layouts are those of sock_diag(7) and netlink(7). */
const [AF_INET, AF_INET6, AF_NETLINK, NETLINK_SOCK_DIAG, IPPROTO_TCP, TCP_LISTEN] = [2, 10, 16, 4, 6, 10];
const [SOCK_DGRAM, SOCK_NONBLOCK, SOCK_CLOEXEC] = [2, 0o4000, 0o2000000];
const [NLMSG_DONE, SOCK_DIAG_BY_FAMILY, REQUEST_AND_DUMP] = [3, 20, 0x301];
const [HEADER_BYTES, REQUEST_BYTES] = [16, 72];
/** The largest datagram that the kernel sends. */
const DATAGRAM_BYTES = 32_768;

/**
 * Asks the kernel for the listeners of one port. Reading /proc/net/tcp instead walks the table of all connections,
 * which takes milliseconds even if it is empty. Returns `null` where the kernel, a sandbox or Node does not allow this.
 */
export function askForListeners(port: number): readonly ListeningSocket[] | null {
  if (process.platform !== 'linux') return null;
  const descriptor = libc()?.socket(AF_NETLINK, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_SOCK_DIAG) ?? -1;
  if (descriptor < 0) return null;
  try {
    return [AF_INET, AF_INET6].flatMap((family) => dump(descriptor, family, port)).filter((one) => one.port === port);
  } catch {
    return null;
  } finally {
    closeSync(descriptor);
  }
}

/** Throws unless the kernel's list is complete (I10). */
function dump(descriptor: number, family: number, port: number): readonly ListeningSocket[] {
  writeSync(descriptor, requestFor(family, port));
  const found: ListeningSocket[] = [];
  const datagram = Buffer.allocUnsafe(DATAGRAM_BYTES);
  for (;;) {
    let rest = datagram.subarray(0, readSync(descriptor, datagram));
    do {
      const [length, type, body] = [rest.readUInt32LE(0), rest.readUInt16LE(4), rest.subarray(HEADER_BYTES)];
      if (type === NLMSG_DONE && body.readInt32LE(0) === 0) return found;
      if (type !== SOCK_DIAG_BY_FAMILY) throw new Error('the kernel did not list its sockets');
      found.push(socketIn(body));
      rest = rest.subarray(Math.ceil(length / 4) * 4);
    } while (rest.length > 0);
  }
}

/** Encodes the request as a `struct nlmsghdr`, followed by a `struct inet_diag_req_v2`. */
function requestFor(family: number, port: number): Buffer {
  const request = Buffer.alloc(REQUEST_BYTES);
  request.writeUInt32LE(REQUEST_BYTES, 0);
  request.writeUInt16LE(SOCK_DIAG_BY_FAMILY, 4);
  request.writeUInt16LE(REQUEST_AND_DUMP, 6);
  request.set([family, IPPROTO_TCP], HEADER_BYTES);
  request.writeUInt32LE(1 << TCP_LISTEN, HEADER_BYTES + 4);
  request.writeUInt16BE(port, HEADER_BYTES + 8);
  return request;
}

/** Decodes one `struct inet_diag_msg`. */
function socketIn(message: Buffer): ListeningSocket {
  const address = Buffer.from(message.subarray(8, message[0] === AF_INET ? 12 : 24));
  return {
    socket: `socket:[${message.readUInt32LE(68)}]`,
    address: address.swap32().toString('hex').toUpperCase(),
    port: message.readUInt16BE(4),
    uid: message.readUInt32LE(64),
  };
}
