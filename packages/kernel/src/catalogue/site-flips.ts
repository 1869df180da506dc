import { entries } from './entry.ts';

export const siteFlipErrors = entries({
  'target-kind-changed': {
    reason: 'A target cannot change between a service and a static release while it is up.',
    remedy: 'Run idunn down for the target, then idunn up.',
    blame: 'user',
    retry: 'final',
  },
  'site-unsupported': {
    reason: 'The machine has no driver for static releases.',
    remedy: 'Compose the engine with a site port, or deploy the target as a service.',
    blame: 'system',
    retry: 'final',
  },
  'site-moved': {
    reason: 'The release has another link, release root or route than the one that is served.',
    remedy: 'Run idunn down for the target, then idunn up.',
    blame: 'user',
    retry: 'final',
  },
  'site-link-unexpected': {
    reason: 'The current link of a static release does not name the release that Idunn flipped to last.',
    remedy: 'Move away whatever is not Idunn’s link from that path, then run idunn up.',
    blame: 'user',
    retry: 'final',
  },
  'unrecorded-site': {
    reason: 'A static release has a route, and the records, as after a restore, do not know that it is up.',
    remedy: 'Run idunn up to take it over, or idunn down to end its route.',
    blame: 'system',
    retry: 'final',
  },
  'site-route-disagrees': {
    reason: 'The route of a static release does not answer from the release that its link names.',
    remedy: 'Run idunn doctor; idunn up publishes the route again.',
    blame: 'system',
    retry: 'retryable',
  },
  'site-flip-unfinished': {
    reason: 'Idunn gave up a flip whose result it could not observe.',
    remedy: 'Fix what the reason names, then run idunn up or idunn rollback.',
    blame: 'system',
    retry: 'final',
  },
});
