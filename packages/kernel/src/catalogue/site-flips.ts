import { entries, systemFinal, systemRetryable, userFinal } from './entry.ts';

export const siteFlipErrors = entries({
  'target-kind-changed': userFinal({
    reason: 'A target cannot change between a service and a static release while it is up.',
    remedy: 'Run idunn down for the service, then idunn up.',
  }),
  'site-unsupported': systemFinal({
    reason: 'The machine has no driver for static releases.',
    remedy: 'Compose the engine with a site port, or deploy the target as a service.',
  }),
  'site-moved': userFinal({
    reason: 'The release has another link, release root or route than the one that is served.',
    remedy: 'Run idunn down for the service, then idunn up.',
  }),
  'site-link-unexpected': userFinal({
    reason: 'The current link of a static release does not name the release that Idunn flipped to last.',
    remedy: 'Move away whatever is not Idunn’s link from that path, then run idunn up.',
  }),
  'unrecorded-site': systemFinal({
    reason: 'A static release has a route, and the records, as after a restore, do not know that it is up.',
    remedy: 'Run idunn up to take it over, or idunn down to end its route.',
  }),
  'site-route-disagrees': systemRetryable({
    reason: 'The route of a static release does not answer from the release that its link names.',
    remedy: 'Run idunn doctor; idunn up publishes the route again.',
  }),
  'site-flip-unfinished': systemFinal({
    reason: 'Idunn gave up a flip whose result it could not observe.',
    remedy: 'Fix what the reason names, then run idunn up or idunn rollback.',
  }),
});
