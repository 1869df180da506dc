import type { Binding } from '../../binding/schema.ts';
import { runtimeHas } from '../../combinations/runtimes.ts';
import { faultAt } from '../../document/document.ts';
import type { ConfigFault } from '../../document/fault.ts';
import type { ManagerContract } from '../../model/drivers.ts';
import type { LaunchContract } from '../../model/plan.ts';
import { containerPlanning } from './container.ts';
import { kubernetesPlanning } from './kubernetes.ts';
import { nomadPlanning } from './nomad.ts';
import type { ManagerInputs, ManagerPlanning } from './planning.ts';
import { systemdPlanning } from './systemd.ts';

const PLANNINGS: Partial<Record<Binding['workload']['driver'], ManagerPlanning>> = {
  systemd: systemdPlanning,
  container: containerPlanning,
  nomad: nomadPlanning,
  kubernetes: kubernetesPlanning,
};

export const isManaged = ({ workload }: Binding): boolean => runtimeHas(workload, 'manages-processes');

/** Reports what the recipe or the binding asks for, but the binding's process manager cannot do. */
export function checkManager(inputs: ManagerInputs): readonly ConfigFault[] {
  const { asked, bound } = inputs;
  const { driver } = bound.binding.workload;
  const planning = PLANNINGS[driver];
  if (asked.recipe.service?.image !== undefined && !runtimeHas({ driver }, 'runs-images')) {
    const message = 'an image needs driver = "container" in [workload] of the binding';
    return [faultAt(asked.document, ['service', 'image'], 'not-admitted', message, bound.document.place(['workload']))];
  }
  return planning?.check?.(inputs) ?? [];
}

export function compileManager(inputs: ManagerInputs): Pick<LaunchContract, 'manager'> {
  const planning = PLANNINGS[inputs.bound.binding.workload.driver];
  return planning === undefined ? {} : { manager: planning.compile(inputs) };
}

/**
 * I11: an old plan may neither escape confinement that was added to the binding, nor use a manager that was removed
 * from it.
 */
export function stillGrantsManager(contract: ManagerContract | undefined, binding: Binding): boolean {
  const { driver } = binding.workload;
  if (contract === undefined) return !isManaged(binding);
  return contract.driver === driver && (PLANNINGS[driver]?.isGranted?.(contract, binding) ?? true);
}
