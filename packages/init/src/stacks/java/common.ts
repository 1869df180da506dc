import { type Facts, isTracked } from '../../facts.ts';
import { ALONE, type Started } from '../../guess/started.ts';
import type { BuildStep, ProposedService } from '../../model.ts';
import { type BuildNeeds, NO_STEPS, type StackBuild, type StartCandidate } from '../stack.ts';

/** What a build makes that can be run. */
export interface Product {
  /** The directory that is sealed. */
  readonly directory: string;
  readonly service: Omit<ProposedService, 'artifact' | 'interpreter'>;
  /** They run after the build. */
  readonly steps: readonly BuildStep[];
  readonly because: string;
}

export const buildStep = (id: string, argv: BuildStep['argv']): BuildStep => ({
  id,
  stage: 'build',
  argv,
  timeoutMs: 900_000,
});

const OTHER_JARS = ['original-*', '*-plain.jar', '*-sources.jar', '*-javadoc.jar', '*-tests.jar'];

/** A jar's name holds the project's version, so a step copies it to a name that the recipe can keep. */
export function oneJar(directory: string, pattern: string, because: string): Product {
  const chosen = ['-maxdepth', '1', '-name', pattern, ...OTHER_JARS.flatMap((name) => ['!', '-name', name])];
  return {
    directory: `${directory}/sealed`,
    service: { path: 'app.jar', interpreterArgs: ['-jar'] },
    steps: [
      buildStep('jar', [
        'find',
        directory,
        ...chosen,
        '-exec',
        'install',
        '-D',
        '{}',
        `${directory}/sealed/app.jar`,
        ';',
      ]),
    ],
    because,
  };
}

export function startsOf(product: Product | null): readonly StartCandidate[] {
  if (product === null) return [];
  const service = { artifact: 'app', interpreter: 'java', ...product.service };
  const started: Started = { ...ALONE, service, args: [], language: 'java' };
  return [{ started, because: product.because }];
}

/** The product alone is sealed. A command of the user's names its files from the top, and so needs the whole tree. */
export function javaBuild(
  facts: Facts,
  { commands }: BuildNeeds,
  product: Product | null,
  own: StackBuild,
): StackBuild {
  const paths = commands.map(({ service }) => (service.becomes ?? service).path ?? '');
  if (paths.every((path) => path.endsWith('.jar') && isTracked(facts, path))) return NO_STEPS;
  if (product === null || paths[0] !== product.service.path) return own;
  const artifacts = [{ id: 'app', path: product.directory, kind: 'directory' }] as const;
  return { ...own, steps: [...own.steps, ...product.steps], artifacts };
}
