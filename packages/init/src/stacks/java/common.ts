import { type Facts, isTracked } from '../../facts.ts';
import { START_DEFAULTS, type Started } from '../../guess/started.ts';
import type { BuildStep, ProposedService } from '../../model.ts';
import { type BuildNeeds, buildStep, NO_STEPS, type StackBuild, type StartCandidate } from '../stack.ts';

/** The runnable output of a build. */
export interface Product {
  /** The directory that is sealed. */
  readonly directory: string;
  readonly service: Omit<ProposedService, 'artifact' | 'interpreter'>;
  /** Steps that run after the build. */
  readonly steps: readonly BuildStep[];
  readonly because: string;
}

const OTHER_JARS = ['original-*', '*-plain.jar', '*-sources.jar', '*-javadoc.jar', '*-tests.jar'];

/** A jar's name contains the project's version, so a step copies it to a fixed name that the recipe can use. */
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
  const started: Started = { ...START_DEFAULTS, service, args: [], language: 'java' };
  return [{ started, because: product.because }];
}

/** Seals only the product. A user-supplied command uses paths from the project root, so it needs the whole tree. */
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
  const variables = [{ name: 'LANG', value: 'C.UTF-8', why: 'Java would write names and logs as ASCII' }];
  return { ...own, steps: [...own.steps, ...product.steps], artifacts, variables };
}
