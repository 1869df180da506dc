// What the release service needs from the planner of one kind of commit.
import type {
  AnyPlan,
  Binding,
  BindingDocument,
  BoundInputs,
  ConfigFault,
  Declaration,
  HostFacts,
  RecipeDocument,
  StartKind,
} from '@idunn/config';
import type { Outcome, Question } from '@idunn/kernel';
import type { ResolvedPackage } from '../package/source.ts';
import type { PlanOrder } from '../ports/release-port.ts';
import type { createProjectReader } from '../project/reader.ts';
import type { PlannedMachine } from './place.ts';
import type { ReleaseServicePorts } from './ports.ts';

export interface CompileRequest {
  readonly ports: ReleaseServicePorts;
  readonly projects: ReturnType<typeof createProjectReader>;
  readonly order: PlanOrder;
  readonly place: PlannedMachine;
  readonly inputs: BoundInputs;
  readonly resolved: ResolvedPackage;
  /** The machine as it was seen. In `inputs`, taken ports may count as free. */
  readonly observedHost: HostFacts;
  /** The machine's faults that did not stop the planning. */
  readonly hostFaults: readonly ConfigFault[];
}

export interface Compiled {
  readonly plan: AnyPlan;
  readonly recipe?: RecipeDocument;
  /** The warnings about what the commit declares. */
  readonly warnings: readonly string[];
  /** About a project's storage that no backup would hold. */
  readonly unsaved?: readonly Question[] | undefined;
  /** Set if the deployment stops something that serves outside Idunn, and takes its ports. */
  readonly takesOver?: { readonly stops: string; readonly grants: readonly string[] };
}

/** Finds a plan's faults without reading the commit, and says how the service would start. `live` is its plan now. */
export type PlanCheck = (inputs: BoundInputs, live?: AnyPlan) => Outcome<StartKind | null>;

export interface Planner {
  /** Whether `compile` checks the route's ports itself, because the deployment may free some. */
  mayFreePorts(binding: Binding): boolean;
  compile(request: CompileRequest, signal: AbortSignal): Promise<Outcome<Compiled>>;
  /** What the commit and the binding declare about other services. */
  declare(ports: ReleaseServicePorts, bound: BindingDocument, resolved: ResolvedPackage): Promise<Outcome<Declaration>>;
  /** Prepares a check from the bytes of the recipe, which are empty if there is none. */
  checkOf(binding: Binding, recipe: Uint8Array, file: string): Outcome<PlanCheck>;
}
