/** A program that runs alongside the daemon and that the whole fleet depends on. */
export type Helper = 'observer' | 'router' | 'attendant' | 'file-server';

export type LinkStanding =
  /** The link has not been needed yet. */
  | { readonly kind: 'untried' }
  /** No connection attempt has finished yet, so the link is neither up nor down (I10). */
  | { readonly kind: 'trying' }
  | { readonly kind: 'up' }
  | { readonly kind: 'down'; readonly because: string };

/** The status of the daemon's link to one helper, for display. Requests to the helper go through its own ports. */
export interface LinkPort {
  standing(): LinkStanding;
  /** Calls the listener whenever `standing` may have changed. */
  onStanding(listener: () => void): void;
}
