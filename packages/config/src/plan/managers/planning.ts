import type { BindingDocument } from '../../binding/parse.ts';
import type { Binding } from '../../binding/schema.ts';
import type { ConfigFault } from '../../document/fault.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { ManagerContract } from '../../model/drivers.ts';
import type { RecipeDocument } from '../../recipe/parse.ts';
import type { HostFacts } from '../host-facts.ts';

export interface ManagerInputs {
  readonly fleet: Fleet;
  readonly bound: BindingDocument;
  readonly asked: RecipeDocument;
  readonly host: HostFacts;
}

/** What one value of `workload.driver` adds to a plan. */
export interface ManagerPlanning<Contract extends ManagerContract = ManagerContract> {
  /** Reports the requests of recipe and binding that this driver cannot meet. */
  check?(inputs: ManagerInputs): readonly ConfigFault[];
  /** Called only if there are no faults. */
  compile(inputs: ManagerInputs): Contract;
  /**
   * Whether the current binding, which names the same driver, grants everything that an earlier contract uses (I11).
   */
  isGranted?(contract: Contract, binding: Binding): boolean;
}
