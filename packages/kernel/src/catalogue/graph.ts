import { entries, USER_FINAL } from './entry.ts';

export const graphErrors = entries({
  'provider-missing': {
    reason: 'No target provides a capability that the service needs.',
    remedy: 'List it under capabilities in a provider’s binding, or add an [[external_capability]] to the dependent’s.',
    ...USER_FINAL,
  },
  'provider-ambiguous': {
    reason: 'Several targets provide a capability that the service needs.',
    remedy: 'Name one as provider in the [[dependency]], or deploy one of them first and only that one.',
    ...USER_FINAL,
  },
  'provider-incompatible': {
    reason: 'The provider does not serve the schema that the service needs.',
    remedy: 'Deploy a provider that has the schema as its own or under compatible, or change the [[dependency]].',
    ...USER_FINAL,
  },
  'provider-taken': {
    reason: 'A provider that must serve one dependent alone would serve two.',
    remedy: 'Bind a further provider, or take the other dependent down.',
    ...USER_FINAL,
  },
  'provider-duplicate': {
    reason: 'The fleet already has a provider of this shared infrastructure.',
    remedy: 'Use the provider that runs, or take its dependents down before you replace it.',
    ...USER_FINAL,
  },
  'provider-in-use': {
    reason: 'An admitted dependent needs what the provider would no longer serve.',
    remedy: 'Keep the schema under compatible, deploy both in one command, or take the dependent down first.',
    ...USER_FINAL,
  },
  'dependency-cycle': {
    reason: 'Targets wait for each other.',
    remedy: 'Make one dependency of the cycle optional, or remove one entry of [ordering].',
    ...USER_FINAL,
  },
  'dependency-not-ready': {
    reason: 'A provider was not Ready in time.',
    remedy: 'Run idunn graph to see what blocks it, and deploy again once it is Ready.',
    ...USER_FINAL,
  },
  'target-conflict': {
    reason: 'Two targets must not run side by side.',
    remedy: 'Take one of them down, or remove the entry from conflicts.',
    ...USER_FINAL,
  },
});
