import type { Binding } from '../../binding/schema.ts';
import { cellFaults, refusedCell } from '../../combinations/cells.ts';
import type { Feature } from '../../combinations/features.ts';
import { placesOfDrivers } from '../../combinations/places.ts';
import { faultAt } from '../../configuration/document.ts';
import type { ConfigFault } from '../../configuration/fault.ts';
import type { ManagerContract } from '../../model/drivers.ts';
import type { LaunchContract } from '../../model/plan.ts';
import { programsAsked } from '../../recipe/schema.ts';
import type { HostFacts } from '../host-facts.ts';
import { containerPlanning } from './container.ts';
import { nomadPlanning } from './nomad.ts';
import type { ManagerInputs, ManagerPlanning } from './planning.ts';
import { systemdPlanning } from './systemd.ts';

const PLANNINGS: Partial<Record<Binding['workload']['driver'], ManagerPlanning>> = {
  systemd: systemdPlanning,
  container: containerPlanning,
  nomad: nomadPlanning,
};

/** `checkTransition` refuses a release command, and says what to do instead. */
const FEATURE_OF_LIST: Readonly<Record<string, Feature>> = {
  process: 'companions',
  job: 'jobs',
  migration: 'migration',
};

export const isManaged = ({ workload }: Binding): boolean => PLANNINGS[workload.driver] !== undefined;

/** What the binding's process manager cannot do. A further process never runs outside its manager. */
export function checkManager(inputs: ManagerInputs): readonly ConfigFault[] {
  const { asked, bound } = inputs;
  const { driver } = bound.binding.workload;
  const planning = PLANNINGS[driver];
  if (asked.recipe.service?.image !== undefined && driver !== 'container') {
    const message = 'an image needs driver = "container" in [workload] of the binding';
    return [faultAt(asked.document, ['service', 'image'], 'not-admitted', message, bound.document.place(['workload']))];
  }
  if (planning === undefined) return [];
  const own = planning.check?.(inputs) ?? [];
  const grant = bound.document.place(['workload', 'driver']);
  const further = programsAsked(asked.recipe).flatMap(({ at }) => {
    const feature = FEATURE_OF_LIST[String(at[0])];
    const cell = feature === undefined ? null : refusedCell(feature, placesOfDrivers(driver));
    const message = `[[${at[0]}]] needs a further process, and the driver "${driver}" runs one for each target`;
    return cellFaults(cell, asked.document, at, 'join-unsupported', message, grant);
  });
  return [...own, ...further.slice(0, 1)];
}

export const missingForMigration = (binding: Binding, host: HostFacts): string | null =>
  PLANNINGS[binding.workload.driver]?.missingForMigration?.(binding, host) ?? null;

export function compileManager(inputs: ManagerInputs): Pick<LaunchContract, 'manager'> {
  const planning = PLANNINGS[inputs.bound.binding.workload.driver];
  return planning === undefined ? {} : { manager: planning.compile(inputs) };
}

/** I11: an old plan neither leaves the confinement that the binding has gained, nor uses a manager that it has lost. */
export function stillGrantsManager(contract: ManagerContract | undefined, binding: Binding): boolean {
  const { driver } = binding.workload;
  if (contract === undefined) return !isManaged(binding);
  return contract.driver === driver && (PLANNINGS[driver]?.isGranted?.(contract, binding) ?? true);
}
