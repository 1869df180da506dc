import { type HostFacts, type LaunchContract, programsOf } from '@idunn/config';
import type { Digest } from '@idunn/kernel';

type HostInterpreter = { readonly path: string; readonly digest: Digest };

/** The host interpreters of a launch. The seal covers them, but the release does not contain them. */
export const hostInterpreters = (launch: LaunchContract): readonly HostInterpreter[] =>
  programsOf(launch).filter((program) => program.kind === 'interpreter' && program.origin === 'host');

/**
 * The path of the first host interpreter that is not observed with its planned digest (I2). `undefined` if all match.
 */
export const changedInterpreter = (launch: LaunchContract, found: HostFacts['interpreters']): string | undefined =>
  hostInterpreters(launch).find(({ path, digest }) => {
    const evidence = found[path];
    return evidence?.kind !== 'seen' || evidence.value !== digest;
  })?.path;
