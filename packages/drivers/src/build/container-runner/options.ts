import type { BuildSurroundings } from '../dockerfile/build.ts';
import type { StepSurroundings } from '../runner/step.ts';

export interface ContainerRunnerOptions extends StepSurroundings, Pick<BuildSurroundings, 'login' | 'sharedBuilder'> {
  /** The container engine's socket, as currently set in fleet.toml or agent.toml. */
  readonly socket: () => Promise<string>;
  /** The user that Idunn runs as. */
  readonly uid: number;
  /** Returns the current absolute paths that no mount may expose: the fleet's directories, states and secrets. */
  readonly hidden: () => readonly string[];
}
