import type { NomadContract } from '../../model/drivers.ts';
import type { ManagerPlanning } from './planning.ts';

export const nomadPlanning: ManagerPlanning<NomadContract> = {
  runsFurther: false,
  compile: () => ({ driver: 'nomad' }),
};
