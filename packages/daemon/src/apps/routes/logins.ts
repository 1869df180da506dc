import type { Binding } from '@idunn/config';

/**
 * Whether the router keeps a sample of the service's logged-in requests (S1). It keeps none that no replay would use. A
 * preview or a staging gets none, because a browser may send it the cookies of production.
 */
export const samplesLogins = ({ rehearsal, preview_of, staging_of }: Binding): boolean =>
  rehearsal.logged_in !== false &&
  rehearsal.compare !== 'off' &&
  rehearsal.replay !== 'off' &&
  rehearsal.network !== true &&
  (preview_of ?? staging_of) === undefined;
