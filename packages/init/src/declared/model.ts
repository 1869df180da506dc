import type { ComposeProject } from '../compose/load.ts';
import type { ComposeService } from '../compose/service.ts';
import type { Doubt } from '../model.ts';

/** A value, and the file that declares it, as `FILE` or `FILE:LINE`. */
export interface Stated<T> {
  readonly value: T;
  readonly where: string;
}

export interface DeclaredVariable {
  readonly name: string;
  /**
   * The value for production, which may contain placeholders. `null` if the operator must supply it, or if the file
   * only shows an example.
   */
  readonly value: string | null;
  /** The value as written, which may be a secret. It is used only to learn what the variable points to. */
  readonly written: string | null;
  readonly isRequired: boolean;
  readonly isSecret: boolean;
  /** The platform gave it a random value. */
  readonly isGenerated: boolean;
  readonly where: string;
}

export type DeclaredProcess = Stated<string> & { readonly name: string };

/** What one file says about the app. Commands are shell lines, and paths are those in its container. */
export interface DeploymentFile {
  readonly file: string;
  readonly build?: DeclaredBuild | undefined;
  /** Its platform builds the app without a Dockerfile, so `start` does not replace an image's command. */
  readonly isNative?: boolean;
  readonly entrypoint?: readonly string[] | undefined;
  readonly start?: string | undefined;
  readonly releaseCommand?: string | undefined;
  readonly processes?: readonly (readonly [name: string, command: string])[];
  readonly ports?: readonly number[];
  readonly healthPath?: string | undefined;
  /** `null` turns the image's health check off. */
  readonly healthcheck?: { readonly value: string; readonly argv: readonly string[] } | null | undefined;
  readonly volumes?: readonly string[];
  readonly variables?: readonly Omit<DeclaredVariable, 'where'>[];
  /** The services that run beside the app. */
  readonly others?: readonly { readonly name: string; readonly image: string }[];
  /** `project` has all services of the file, and `service` is the app's. */
  readonly project?: ComposeProject;
  readonly service?: ComposeService | undefined;
  readonly doubts?: readonly Doubt[];
}

export const isComposed = (run: DeploymentFile | null): boolean =>
  run?.project !== undefined && run.file !== 'config/deploy.yml';

export interface DeclaredBuild {
  readonly dockerfile?: string | undefined;
  readonly context?: string | undefined;
  readonly stage?: string | undefined;
  readonly args?: ReadonlyMap<string, string | null>;
}

/**
 * What the files of the app's existing deployment say about a server. Commands are shell lines. Paths are relative to
 * the inspected directory, and absolute where they lie outside the app's directory in a container.
 */
export interface DeclaredDeployment {
  readonly start: Stated<string> | null;
  readonly releaseCommand: Stated<string> | null;
  readonly processes: readonly DeclaredProcess[];
  readonly port: Stated<number> | null;
  readonly healthPath: Stated<string> | null;
  /** Directories that outlive a deployment. */
  readonly volumes: readonly Stated<string>[];
  readonly variables: readonly DeclaredVariable[];
  /** The servers that it needs, in lower case: `postgres`, `mysql`, `redis`, or the name of another image. */
  readonly servers: readonly Stated<string>[];
  /** What is not carried over, and the files that could not be used. */
  readonly doubts: readonly Doubt[];
}
