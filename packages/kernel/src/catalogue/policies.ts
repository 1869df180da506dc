import { entries, userFinal } from './entry.ts';

export const policiesErrors = entries({
  'rollout-one-writer': userFinal({
    reason: 'The service has one writer, so its new version cannot take a share of the traffic.',
    remedy:
      'Name a policy without [rollout]. If the program embeds Idunn and reads nothing stale from memory, ' +
      'reads_before_grant = true in its recipe allows a share of reads.',
  }),
  'rollout-cannot-overlap': userFinal({
    reason: 'Stages need two builds that run side by side, and the service stops one before it starts the other.',
    remedy: 'Name a policy without [rollout], or use the strategy candidate-then-promote.',
  }),
  'rollout-needs-route': userFinal({
    reason: 'Stages share the traffic of a route, and the service has none.',
    remedy: 'Name a policy without [rollout], or give the binding a [route].',
  }),
  'route-cannot-share': userFinal({
    reason: 'Only the built-in router can send a share of the traffic to a new version and count the answers.',
    remedy: 'Name a policy without [rollout], or let the built-in router carry the route.',
  }),
  'rollout-unsupported': userFinal({
    reason: 'Stages are not supported for this kind of service.',
    remedy: 'Name a policy without [rollout], or change what the message names.',
  }),
});
