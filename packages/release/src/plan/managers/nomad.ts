import { faultAt } from '../../configuration/document.ts';
import type { ConfigFault } from '../../configuration/fault.ts';
import type { NomadContract } from '../../model/plan.ts';
import type { ManagerPlanning } from './planning.ts';

export const nomadPlanning: ManagerPlanning<NomadContract> = {
  check({ bound: { binding, document } }) {
    const { processes, cpu_millis = 0 } = binding.limits;
    const fault = (limit: string, message: string): ConfigFault =>
      faultAt(document, ['limits', limit], 'limit-not-enforceable', `limits.${limit}: ${message}`);
    return [
      ...(processes === undefined ? [] : [fault('processes', 'Nomad does not limit the number of processes')]),
      ...(cpu_millis % 1_000 === 0
        ? []
        : [fault('cpu_millis', 'Nomad holds only whole cores; give a multiple of 1000')]),
    ];
  },
  compile: () => ({ driver: 'nomad' }),
};
