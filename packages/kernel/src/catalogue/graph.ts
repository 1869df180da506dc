import { entries } from './entry.ts';

export const graphErrors = entries({
  'provider-missing': {
    reason: 'No target provides a capability that the service needs.',
    remedy: 'List it under capabilities in a provider’s binding, or add an [[external_capability]] to the dependent’s.',
    blame: 'user',
    retry: 'final',
  },
  'provider-ambiguous': {
    reason: 'Several targets provide a capability that the service needs.',
    remedy: 'Name one as provider in the [[dependency]], or deploy one of them first and only that one.',
    blame: 'user',
    retry: 'final',
  },
  'provider-incompatible': {
    reason: 'The provider does not serve the schema that the service needs.',
    remedy: 'Deploy a provider that has the schema as its own or under compatible, or change the [[dependency]].',
    blame: 'user',
    retry: 'final',
  },
  'provider-taken': {
    reason: 'A provider that must serve one dependent alone would serve two.',
    remedy: 'Bind a further provider, or take the other dependent down.',
    blame: 'user',
    retry: 'final',
  },
  'provider-duplicate': {
    reason: 'The fleet already has a provider of this shared infrastructure.',
    remedy: 'Use the provider that runs, or take its dependents down before you replace it.',
    blame: 'user',
    retry: 'final',
  },
  'provider-in-use': {
    reason: 'An admitted dependent needs what the provider would no longer serve.',
    remedy: 'Keep the schema under compatible, deploy both in one command, or take the dependent down first.',
    blame: 'user',
    retry: 'final',
  },
  'dependency-cycle': {
    reason: 'Targets wait for each other.',
    remedy: 'Make one dependency of the cycle optional, or remove one entry of [ordering].',
    blame: 'user',
    retry: 'final',
  },
  'dependency-not-ready': {
    reason: 'A provider was not Ready in time.',
    remedy: 'Run idunn graph to see what blocks it, and deploy again once it is Ready.',
    blame: 'user',
    retry: 'final',
  },
  'target-conflict': {
    reason: 'Two targets must not run side by side.',
    remedy: 'Take one of them down, or remove the entry from conflicts.',
    blame: 'user',
    retry: 'final',
  },
});
