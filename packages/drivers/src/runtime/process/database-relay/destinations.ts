import { dirname } from 'node:path';
import type { ProgramLink } from '@idunn/config';

/** The outer relay's file: the address of the store's server, if it is relayed, and the links. */
export interface Destinations extends Partial<ProgramLink['address']> {
  readonly links?: readonly (Pick<ProgramLink, 'address' | 'http'> | null)[];
}

/** A link's socket lies beside that of the store's server. */
export const linkSocket = (serverSocket: string, index: number): string => `${dirname(serverSocket)}/${index}.sock`;

/** In a container each link has its own loopback address, so that two may have the same port. */
export const linkHost = (index: number): string => `127.77.${Math.floor(index / 250)}.${(index % 250) + 1}`;
