// A released export, which reads only nftables. Idunn itself uses `readPortAccess`.
import { isIPv4 } from 'node:net';
import type { ListenAddress } from '@idunn/config';
import { nftInputChains } from './nft-rules.ts';
import { passageThrough } from './passage.ts';

/** A chain of another table that may drop the packet. */
export interface DroppingChain {
  /** Family, table and chain, as nft takes them. */
  readonly chain: string;
  readonly drops: 'all' | 'some';
}

/** The input chains in a listing of `nft --json` that may drop a connection to an allowed endpoint. */
export function obstaclesTo(listing: string, { host, port }: ListenAddress): readonly DroppingChain[] {
  const packet = { protocol: 'tcp', device: null, address: null, port, isMarked: true, isFromStranger: false } as const;
  const families = host === '::' ? (['ip', 'ip6'] as const) : ([isIPv4(host) ? 'ip' : 'ip6'] as const);
  const chains = families.flatMap((family) => nftInputChains([JSON.parse(listing)], { ...packet, family }));
  return [...Map.groupBy(chains, ({ table, name }) => `${table} ${name}`)].flatMap(([chain, byFamily]) => {
    const states = new Set(byFamily.map((one) => passageThrough(one).state));
    const isOnly = (state: 'open' | 'closed'): boolean => states.size === 1 && states.has(state);
    return isOnly('open') ? [] : { chain, drops: isOnly('closed') ? 'all' : 'some' };
  });
}
