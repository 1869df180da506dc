import { evidence, type Facts, sources } from '../facts.ts';
import { type BuildStep, type Doubt, declaredFact, type Language } from '../model.ts';
import { npmSteps } from '../stacks/node/steps.ts';
import { NO_STEPS, type StackBuild } from '../stacks/stack.ts';
import { scriptOf } from './manifest.ts';

const PRUNE: BuildStep = {
  id: 'prune',
  stage: 'build',
  argv: ['node', '-e', "fs.rmSync('node_modules', { recursive: true, force: true })"],
  timeoutMs: 600_000,
};

const unbuilt = ({ what, remedy }: Doubt): Doubt => ({
  what: `the script build of package.json does not run: ${what}`,
  remedy: `${remedy} Then run idunn init again.`,
});

/** The `build` script of package.json builds the CSS and JavaScript of a Python or Go program. */
export function assetsOf(facts: Facts, language: Language | null): StackBuild & { readonly lastSteps: BuildStep[] } {
  const hasAssets = (language === 'python' || language === 'go') && scriptOf(facts, 'build') !== null;
  if (!hasAssets) return { ...NO_STEPS, lastSteps: [] };
  const built = npmSteps(facts, 'output');
  // The app's assets may be committed, and without a lockfile the installation would fail.
  if (built.doubts.length > 0) return { ...NO_STEPS, doubts: built.doubts.map(unbuilt), lastSteps: [] };
  const code = sources(facts).filter(({ path }) => /\.(?:py|go)$/.test(path));
  return {
    ...built,
    steps: built.steps.map((step) => ({ ...step, id: `node-${step.id}` })),
    guesses: [declaredFact('its assets are built first, with Node', 'package.json has scripts.build')],
    lastSteps: evidence(code, /node_modules/) === null ? [PRUNE] : [],
  };
}
