import { connect, type Socket } from 'node:net';
import { connectPinned } from '@idunn/kernel/ownership';

/** Where a program is probed: at its Unix socket if it has one, otherwise at its port. */
export interface Address {
  readonly host: string;
  readonly port: number;
  readonly socket?: string | null;
}

export const connectTo = ({ host, port, socket = null }: Address): Socket =>
  socket === null ? connect({ host, port }) : connectPinned(socket);

/** Describes a failed connection to a Unix socket. The path is left out, because it means nothing to the user. */
export const socketFailureOf = ({ syscall, code }: NodeJS.ErrnoException, { socket }: Address): string | null =>
  typeof socket === 'string' && syscall === 'connect' ? `the app accepts no connection (${code})` : null;
