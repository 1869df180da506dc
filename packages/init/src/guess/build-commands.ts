import { type BuildStep, declaredFact, type Guess } from '../model.ts';
import { buildStep } from '../stacks/stack.ts';
import { type BuildCommand } from './started.ts';

/** A command and the `&&` or `;` after it, if it has no other shell syntax. */
const LEADING = /\s*([\w./:=@ -]+?)\s*(&&|;)\s*/gy;
/** Words that mark commands which write next to the code. */
const BUILDS =
  /(?<=^| )(?:collectstatic|compilemessages|compress|compile|build|assets:precompile|tsc|(?<=prisma )generate)(?= |$)/;

/** Removes the build commands from a start line, because a release is read-only when it starts. */
export function withoutBuilds(line: string): { readonly line: string; readonly builds: readonly BuildCommand[] } {
  const builds: BuildCommand[] = [];
  // A line with `cd`, `export` or `source` stays whole, because its later commands depend on that shell state.
  if (/(?:^|[;&]\s*)(?:cd|export|source|\.)\s/.test(line)) return { line, builds };
  const rest = line.replace(/;$/, '').replaceAll(LEADING, (whole, command: string, separator: string) => {
    if (!BUILDS.test(command)) return whole;
    builds.push({ command, mayFail: separator === ';' });
    return '';
  });
  return { line: builds.length === 0 ? line : rest, builds };
}

/** A step for each command that no existing step runs. `directories` hold the installed programs. */
export function stepsOfBuilds(
  builds: readonly BuildCommand[],
  existingSteps: readonly BuildStep[],
  directories: readonly string[],
): { readonly steps: readonly BuildStep[]; readonly guesses: readonly Guess[] } {
  const path = [...directories.map((directory) => `$PWD/${directory}`), '$PATH'].join(':');
  const words = new Set(existingSteps.flatMap(({ argv }) => argv.join(' ').split(' ')));
  const steps = builds
    .filter(({ command }) => !words.has(BUILDS.exec(command)?.[0] ?? ''))
    .map(({ command, mayFail }, at) =>
      buildStep(`prepare-${at + 1}`, ['sh', '-c', `PATH="${path}"; ${command}${mayFail ? ' || true' : ''}`]),
    );
  const because = 'it writes beside the code, and a release is read-only';
  const guesses = builds.map(({ command }) => declaredFact(`${command} belongs to the build, not the start`, because));
  return { steps, guesses };
}
