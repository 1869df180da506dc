import type { RefusalAnswer } from '@idunn/schemas';

/** The fields of a refusal's detail that hold a program's output. */
const OUTPUT = /^(?:log|\w+Lines)$/;
const ERROR = /error|exception|fatal|panic/i;
/** A frame of a stack trace, or what a package manager says after the program has ended. */
const NOISE = /^\s|^npm |^Node\.js v|^idunn: |^$/;

type Failure = Pick<RefusalAnswer, 'reason'> & { readonly code?: string; readonly detail?: unknown };

/** The program's output that a refusal carries. */
export function outputIn({ reason, detail }: Failure): string[] {
  const outputOf = (value: unknown, name = ''): unknown[] => {
    if (Array.isArray(value)) return OUTPUT.test(name) ? value : [];
    return Object.entries(typeof value === 'object' ? (value ?? {}) : {}).flatMap(([key, one]) => outputOf(one, key));
  };
  // A migration's output is quoted in the reason.
  const quoted = [...reason.matchAll(/^ {2}\| (.*)$/gm)].map(([, line]) => line);
  return [...quoted, ...outputOf(detail)].map(String);
}

/** A refusal's reason without the output that it quotes. */
export const withoutOutput = (reason: string): string =>
  reason.replaceAll(/\n {2}\|(?: .*)?/g, '').replace(/; its last lines:$/, '.');

/** The line of the program's output that most likely says what went wrong. */
export function errorLineOf(failure: Failure): string | undefined {
  // Idunn stopped a program that worked, so its output has no error to show.
  if (failure.code === 'rollout-cannot-overlap') return undefined;
  // Prefer the line that the build's machine found, because that machine searched the whole output.
  const { errorLine } = Object(failure.detail) as { errorLine?: unknown };
  if (typeof errorLine === 'string') return errorLine;
  const lines = outputIn(failure);
  const telling = lines.filter((line) => !NOISE.test(line));
  return telling.findLast((line) => ERROR.test(line)) ?? telling.at(-1) ?? lines.findLast((line) => ERROR.test(line));
}
