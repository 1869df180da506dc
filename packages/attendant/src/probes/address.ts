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
