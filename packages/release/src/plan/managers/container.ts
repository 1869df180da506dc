import type { ContainerContract } from '../../model/drivers.ts';
import type { ManagerPlanning } from './planning.ts';

export const containerPlanning: ManagerPlanning<ContainerContract> = {
  runsFurther: false,
  compile: () => ({ driver: 'container' }),
};
