import type { Digest } from '@idunn/kernel';
import type { SecretGrant } from '@idunn/schemas/plan-types';

/** One argument or environment value: literal text, a placeholder that Idunn fills, or a concatenation of both. */
export type LaunchValue = LaunchPart | { readonly parts: readonly LaunchPart[] };

export type LaunchPart =
  | { readonly literal: string }
  /**
   * `state-path:<store id>`, `state-root`, `endpoint-port`, `endpoint-host`, `activation-directory`, `artifact:<id>`,
   * `artifact:<id>/<path>`, `secret-file:<name>`, `secret-directory`.
   */
  | { readonly slot: string };

interface AnyInterpreter {
  readonly kind: 'interpreter';
  readonly digest: Digest;
  /** The packaged file that the interpreter runs. */
  readonly entry: { readonly artifact: string; readonly path: string };
  /** The interpreter's own arguments, if any, which come before the entry. */
  readonly args?: readonly LaunchValue[];
  /** The name by which the interpreter finds the entry. It replaces the entry's path in argv. */
  readonly module?: string;
}

/** What is exec'd: a file of an artifact, an interpreter that runs a packaged entry, or an image's own program. */
export type LaunchProgram =
  | { readonly kind: 'artifact'; readonly artifact: string; readonly path: string }
  | HostInterpreter
  | SealedInterpreter
  | ImageProgram;

export interface ImageProgram {
  readonly kind: 'image';
  /** `NAME@sha256:…`, or the artifact that is its archive. */
  readonly image: string | { readonly artifact: string };
  /** In place of the image's own entrypoint and command. Empty for a task, whose arguments are its whole command. */
  readonly entrypoint?: readonly string[];
  /**
   * The login for pulling the image. `machine` stands for the logins of the daemon's user. Without any, the pull is
   * anonymous.
   */
  readonly login?: { readonly user: string; readonly secret: SecretGrant } | 'machine';
}

/** The sealed file that a program is started from; `null` for an image that is named by its digest. */
export function packagedOf(program: LaunchProgram): { readonly artifact: string; readonly path: string } | null {
  if (program.kind !== 'image') return program.kind === 'artifact' ? program : program.entry;
  return typeof program.image === 'string' ? null : { artifact: program.image.artifact, path: '' };
}

/** An interpreter installed on the machine, which the binding allows by its absolute path. */
export interface HostInterpreter extends AnyInterpreter {
  readonly origin: 'host';
  readonly path: string;
  /** For wasmtime: the entry is sealed only if it imports nothing by which it could send HTTP requests. */
  readonly withholdsHttp?: true;
}

/** A pinned input, sealed into the release as an artifact of its own. */
export interface SealedInterpreter extends AnyInterpreter {
  readonly origin: 'input';
  readonly artifact: string;
}
