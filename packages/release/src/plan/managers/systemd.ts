import type { SystemdContract } from '../../model/drivers.ts';
import type { ManagerPlanning } from './planning.ts';

export const systemdPlanning: ManagerPlanning<SystemdContract> = {
  runsFurther: true,
  compile: () => ({ driver: 'systemd' }),
};
