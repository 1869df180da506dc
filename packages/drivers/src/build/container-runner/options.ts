import type { StepSurroundings } from '../runner/step.ts';

export interface ContainerRunnerOptions extends StepSurroundings {
  /** Of the engine, as fleet.toml has it now. */
  readonly socket: () => Promise<string>;
  /** The user that Idunn runs as. */
  readonly uid: number;
  /** What no mount may show, as it is now: the fleet's directories, states and secrets; absolute paths. */
  readonly hidden: () => readonly string[];
}
