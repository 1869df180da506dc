// Pure decisions on the router's table of homes, which says on which machine each service of the region runs.

import type { EdgeOrder, News, TableEntry, Whereabouts } from './schema.ts';

/** This machine, in its present boot. */
export interface Self {
  readonly member: string;
  readonly run: string;
}

/**
 * Returns a service's entry after an order from the daemon. An order with a lower stamp does not change the home (R6).
 * Its route contract still applies, because only the daemon knows the contract.
 */
export function decideSet(
  current: TableEntry | undefined,
  { contract, site: release, ...order }: EdgeOrder,
  { run }: Self,
): TableEntry {
  const route = contract === undefined ? (current?.contract ?? null) : contract;
  const isOutdated = current?.site?.release === release && current?.site?.isOutdated === true;
  const own = { contract: route, state: 'set', ...(release && { site: { release, run, isOutdated } }) } as const;
  if (current === undefined || order.stamp >= current.stamp) return { ...order, ...own, run };
  const { site: _, ...newer } = current;
  return { ...newer, ...own };
}

/** The entry after another router's report, or `null` if the report has nothing new. */
export function decideHeard(current: TableEntry | undefined, heard: Whereabouts): TableEntry | null {
  if (current !== undefined && heard.stamp <= current.stamp) return null;
  return {
    ...heard,
    contract: current?.contract ?? null,
    state: current?.state === 'set' ? 'set' : 'heard',
    run: null,
    ...(current?.site && { site: current.site }),
  };
}

/**
 * The entry of a static site after a router's report. Only the home's router counts, and only once its daemon has read
 * the claim in this boot. If it does not list the site, that was removed.
 */
export function decideSiteHeard(entry: TableEntry, { member, services, sites }: News): TableEntry {
  if (entry.site === undefined || sites === undefined || entry.home?.member !== member) return entry;
  const listed = services.find(({ service }) => service === entry.service);
  if (listed !== undefined && (listed.home?.member !== member || listed.stamp < entry.stamp)) return entry;
  const release = sites[entry.service];
  // The next home's router may know of its part before its daemon has said what it serves.
  if (release === undefined && listed?.moving === true) return entry;
  return { ...entry, site: { ...entry.site, isOutdated: release !== entry.site.release } };
}

/** Whether this machine answers a static site's requests from its own disk, wherever the site's home is. */
export const servesSite = ({ site }: TableEntry, self: Self): boolean => site?.run === self.run && !site.isOutdated;

export function decideRemoved(current: TableEntry): TableEntry {
  const { site: _, ...withoutSite } = current;
  return { ...withoutSite, contract: null, state: 'removed' };
}

/**
 * The location of a service that this router uses and reports. An entry from an earlier boot of this machine neither
 * makes this boot the home nor counts as a move in progress.
 */
export function whereaboutsOf({ service, stamp, home, moving, run }: TableEntry, self: Self): Whereabouts {
  const isHere = home?.member === self.member;
  if (run !== null && run !== self.run) return { service, stamp, home: isHere ? null : home, moving: false };
  // If this router hears from a peer that it is the home before its daemon confirms it, the service is moving here.
  return { service, stamp, home, moving: moving || (isHere && run === null) };
}

export type RequestWay = { readonly kind: 'here' | 'nobody' } | { readonly kind: 'onward'; readonly address: string };

/**
 * Decides where a service's requests go. They stay on this machine only if its daemon has reported the entry's stamp in
 * this boot.
 */
export function decideWay({ home, run }: TableEntry, self: Self): RequestWay {
  if (home === null) return { kind: 'nobody' };
  if (home.member !== self.member) return { kind: 'onward', address: home.address };
  return { kind: run === self.run ? 'here' : 'nobody' };
}
