import { type Facts, firstTracked, isTracked } from '../facts.ts';
import type { BuildStep } from '../model.ts';
import type { Build } from '../stacks/stack.ts';

const BUILD_MS = 900_000;
const BUILDS: Readonly<Record<string, BuildStep['argv']>> = {
  'pom.xml': ['mvn', '--batch-mode', '--no-transfer-progress', 'package'],
  'build.gradle': ['gradle', '--no-daemon', 'assemble'],
  'build.gradle.kts': ['gradle', '--no-daemon', 'assemble'],
};

/** The build that makes a jar which is not committed. */
export function javaSteps(facts: Facts, jar: string | null): Build {
  const file = firstTracked(facts, Object.keys(BUILDS));
  const argv = BUILDS[file ?? ''];
  if (jar === null || isTracked(facts, jar) || argv === undefined) return { steps: [], guesses: [], doubts: [] };
  return {
    steps: [{ id: 'build', stage: 'build', argv, timeoutMs: BUILD_MS }],
    guesses: [{ what: `${argv.join(' ')} makes ${jar}`, because: `${file} is there, and ${jar} is not committed` }],
    doubts: [],
  };
}
