import { entries, systemFinal, userFinal } from '../entry.ts';

export const managersErrors = entries({
  'manager-unreachable': systemFinal({
    reason: 'The process manager that the binding names in workload.driver does not answer.',
    remedy: 'Start it, or correct its address in fleet.toml. idunn doctor tries it.',
  }),
  'manager-name-taken': systemFinal({
    reason: 'The process manager already holds something under the name of a new start.',
    remedy: 'Deploy again: each start has a new name. Leave the names of this fleet to Idunn.',
  }),
  'manager-shares-group': userFinal({
    reason: 'The process manager gave the program no control group of its own, so its end could not be proven.',
    remedy: 'Let the manager use control groups of version 2, or choose another workload.driver.',
  }),
});
