import { entries, userFinal } from './entry.ts';

export const graphErrors = entries({
  'provider-missing': userFinal({
    reason: 'No service provides a capability that this one needs.',
    remedy:
      'List it under capabilities in a provider’s binding, or as a [[compose.capability]] if that is a Compose ' +
      'project. For a server outside the fleet, add an [[external_capability]] to the dependent’s binding.',
  }),
  'provider-ambiguous': userFinal({
    reason: 'Several services provide a capability that this one needs.',
    remedy: 'Name one as provider in the [[dependency]], or deploy one of them first and only that one.',
  }),
  'provider-incompatible': userFinal({
    reason: 'The provider does not serve the schema that the service needs.',
    remedy: 'Deploy a provider that has the schema as its own or under compatible, or change the [[dependency]].',
  }),
  'provider-taken': userFinal({
    reason: 'A provider that must serve one dependent alone would serve two.',
    remedy: 'Bind a further provider, or take the other dependent down.',
  }),
  'provider-duplicate': userFinal({
    reason: 'The fleet already has a provider of this shared infrastructure.',
    remedy: 'Use the provider that runs, or take its dependents down before you replace it.',
  }),
  'provider-in-use': userFinal({
    reason: 'A live service depends on something that the provider would no longer serve.',
    remedy: 'Keep the schema under compatible, deploy both in one command, or take the dependent down first.',
  }),
  'dependency-cycle': userFinal({
    reason: 'Services wait for each other.',
    remedy: 'Make one dependency of the cycle optional, or remove one entry of [ordering].',
  }),
  'dependency-not-ready': userFinal({
    reason: 'A service that this one depends on was not healthy in time.',
    remedy: 'Run idunn graph to see what blocks it, and deploy again once it is healthy.',
  }),
  'target-conflict': userFinal({
    reason: 'Two services must not run side by side.',
    remedy: 'Take one of them down, or remove the entry from conflicts.',
  }),
});
