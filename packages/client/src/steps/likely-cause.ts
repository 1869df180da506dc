import type { RefusalAnswer } from '@idunn/schemas';
import type { DeepReadonly } from '@idunn/schemas/answer';
import { refusedWrite } from '../format.ts';
import { versionRemedy } from './needed-version.ts';

const OF_A_START = /^(?:candidate-exited|rehearsal-failed)$/;
const OF_A_STEP = /^step-failed$/;

/** Output patterns for common failures whose cause is in the recipe or the machine, not in the source. */
const CAUSES: readonly (readonly [codes: RegExp, printed: RegExp, cause: (found: string) => string])[] = [
  [
    OF_A_START,
    /(unable to open database file|attempt to write a readonly database)/,
    () =>
      'Its SQLite file is not in a store, and a release is read-only. In the recipe, give a store the path that ' +
      'the program opens as its mount: docs/reference/recipe.md#writable-paths.',
  ],
  [
    OF_A_START,
    /: ([\w.-]+): (?:command )?not found$/m,
    (name) => `${name} is not on the program’s PATH. Add its package to the project, or install it on the machine.`,
  ],
  [
    OF_A_STEP,
    /(incompatible with the project's Python requirement|requires a different Python)/,
    () => 'The Python of the binding does not fit. Put another first on PATH, and run idunn init --overwrite.',
  ],
  [
    OF_A_STEP,
    /(?:getaddrinfo E[A-Z_]+|Could not resolve host:|Failed to resolve|dial tcp: lookup) '?(\w[\w.-]*\w)/,
    (host) => `The build could not reach ${host}. Check the machine’s network, and the runner’s in the binding.`,
  ],
];

const textsOf = (value: unknown): string[] =>
  typeof value === 'object' && value !== null ? Object.values(value).flatMap(textsOf) : [String(value)];

/** The cause that a failed step's or start's output shows, with a remedy. `null` if it shows none. */
export function likelyCause({ code, detail }: DeepReadonly<RefusalAnswer>): string | null {
  const lastFirst = textsOf(detail).toReversed().join('\n');
  const write = OF_A_START.test(code) ? refusedWrite(lastFirst) : null;
  if (write !== null) return `It could not write or open ${write.path}, and a release is read-only. ${write.remedy}`;
  const version = OF_A_STEP.test(code) ? versionRemedy(lastFirst) : undefined;
  if (version !== undefined) return version;
  for (const [codes, printed, cause] of CAUSES) {
    const found = codes.test(code) ? printed.exec(lastFirst) : null;
    if (found !== null) return cause(found[1] ?? found[2] ?? '');
  }
  return null;
}
