import type { Doubt } from '../model.ts';

/** A value, and the file that declares it, as `FILE` or `FILE:LINE`. */
export interface Stated<T> {
  readonly value: T;
  readonly where: string;
}

export interface DeclaredVariable {
  readonly name: string;
  /** The value for a server. `null` if the operator gives it, or if the file only shows an example. */
  readonly value: string | null;
  readonly isRequired: boolean;
  readonly isSecret: boolean;
  /** The platform gave it a random value. */
  readonly isGenerated: boolean;
  readonly where: string;
}

/**
 * What the files of the app's existing deployment say about a server. Commands are shell lines. Paths are relative to
 * the inspected directory, and absolute where they lie outside the app's directory in a container.
 */
export interface Declared {
  readonly start: Stated<string> | null;
  readonly releaseCommand: Stated<string> | null;
  readonly processes: readonly (Stated<string> & { readonly name: string })[];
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
