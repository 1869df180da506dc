import { addressList } from './address-list.ts';

/** Whether a peer's forwarding headers are trusted. */
export type TrustsPeer = (address: string) => boolean;

/** The default for a route that names no proxies: trust every process on this machine. */
const LOOPBACK = ['127.0.0.0/8', '::1'];

export const trustIn = (proxies: readonly string[] = LOOPBACK): TrustsPeer => addressList(proxies);
