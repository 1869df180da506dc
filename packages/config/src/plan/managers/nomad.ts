import { cellFaults, refusedCell } from '../../combinations/cells.ts';
import { faultAt } from '../../document/document.ts';
import type { NomadContract } from '../../model/plan.ts';
import type { ManagerPlanning } from './planning.ts';

export const nomadPlanning: ManagerPlanning<NomadContract> = {
  check({ bound: { binding, document } }) {
    const { processes, cpu_millis = 0 } = binding.limits;
    const about = (limit: string, message: string): Parameters<typeof faultAt> => [
      document,
      ['limits', limit],
      'limit-not-enforceable',
      `limits.${limit}: ${message}`,
    ];
    const cell = processes === undefined ? null : refusedCell('processes', ['nomad']);
    return [
      ...cellFaults(cell, ...about('processes', 'Nomad does not limit the number of processes')),
      ...(cpu_millis % 1_000 === 0
        ? []
        : [faultAt(...about('cpu_millis', 'Nomad holds only whole cores; give a multiple of 1000'))]),
    ];
  },
  compile: () => ({ driver: 'nomad' }),
};
