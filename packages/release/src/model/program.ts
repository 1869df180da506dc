import type { Digest } from '@idunn/kernel';

/** One word of argv or one environment value: literal text, a slot that Idunn fills, or both in a row. */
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
  /** The packaged file that it runs. */
  readonly entry: { readonly artifact: string; readonly path: string };
  /** Its own words, between it and the entry; absent: none. */
  readonly args?: readonly LaunchValue[];
  /** Stands in argv where the entry's path would: the name by which the interpreter finds it. */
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
}

/** The sealed file that a program is started from; `null` for an image that is named by its digest. */
export function packagedOf(program: LaunchProgram): { readonly artifact: string; readonly path: string } | null {
  if (program.kind !== 'image') return program.kind === 'artifact' ? program : program.entry;
  return typeof program.image === 'string' ? null : { artifact: program.image.artifact, path: '' };
}

/** The machine's own, which the binding admits by its absolute path. */
export interface HostInterpreter extends AnyInterpreter {
  readonly origin: 'host';
  readonly path: string;
}

/** A pinned input, sealed into the release as an artifact of its own. */
export interface SealedInterpreter extends AnyInterpreter {
  readonly origin: 'input';
  readonly artifact: string;
}
