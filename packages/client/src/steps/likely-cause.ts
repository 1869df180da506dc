import type { RefusalAnswer } from '@idunn/schemas';
import type { DeepReadonly } from '@idunn/schemas/answer';
import { refusedWrite } from '../format.ts';
import { versionRemedy } from './needed-version.ts';

const START_FAILURE = /^(?:candidate-exited|rehearsal-failed)$/;
const STEP_FAILURE = /^step-failed$/;

/** Output patterns for common failures whose cause is in the recipe or the machine, not in the source. */
const CAUSES: readonly (readonly [codes: RegExp, printed: RegExp, cause: (captured: string) => string])[] = [
  [
    START_FAILURE,
    /(unable to open database file|attempt to write a readonly database)/,
    () =>
      'Its SQLite file is not in a store, and a release is read-only. In the recipe, give a store the path that ' +
      'the program opens as its mount: docs/reference/recipe.md#writable-paths.',
  ],
  [
    START_FAILURE,
    /: ([\w.-]+): (?:command )?not found$/m,
    (name) => `${name} is not on the program’s PATH. Add its package to the project, or install it on the machine.`,
  ],
  [
    STEP_FAILURE,
    /(incompatible with the project's Python requirement|requires a different Python)/,
    () =>
      'The version of Python does not fit. In a Dockerfile, change FROM. ' +
      'Without one, put another Python first on PATH, and run idunn init --overwrite.',
  ],
  [
    STEP_FAILURE,
    /(?:getaddrinfo E[A-Z_]+|Could not resolve host:|Failed to resolve|dial tcp: lookup) '?(\w[\w.-]*\w)/,
    (host) => `The build could not reach ${host}. Check the machine’s network, and the runner’s in the binding.`,
  ],
];

const leafTexts = (value: unknown): string[] =>
  typeof value === 'object' && value !== null ? Object.values(value).flatMap(leafTexts) : [String(value)];

/** Finds a known cause, with its remedy, in the output of a failed step or start. Returns `null` if none matches. */
export function likelyCause({ code, detail }: DeepReadonly<RefusalAnswer>): string | null {
  const reversedOutput = leafTexts(detail).toReversed().join('\n');
  const write = START_FAILURE.test(code) ? refusedWrite(reversedOutput) : null;
  if (write !== null) return `It could not write or open ${write.path}, and a release is read-only. ${write.remedy}`;
  const version = STEP_FAILURE.test(code) ? versionRemedy(reversedOutput) : undefined;
  if (version !== undefined) return version;

  for (const [codes, printed, cause] of CAUSES) {
    const match = codes.test(code) ? printed.exec(reversedOutput) : null;
    if (match !== null) return cause(match[1] ?? match[2] ?? '');
  }
  return null;
}
