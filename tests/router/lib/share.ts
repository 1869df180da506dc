import type { RouteMember, ShareOrder } from '@idunn/authority';

/** All clients go to the candidate, unless `more` says otherwise. */
export const orderFor = (candidate: RouteMember, more: Partial<ShareOrder> = {}): ShareOrder => ({
  rollout: 'rollout-1',
  candidate,
  percent: 100,
  by: 'client',
  readsOnly: false,
  window: 'first',
  counting: true,
  settleMs: 60_000,
  termMs: 60_000,
  ...more,
});
