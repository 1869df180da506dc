import type { Facts } from '../../facts.ts';
import type { BuildStep } from '../../model.ts';
import { pythonStack } from './common.ts';
import { isManagedBy, venvSteps } from './lockfile.ts';
import { productionSets } from './requirements.ts';

/** Without `--no-root`, Poetry would install the project itself as a path to the build directory. */
function installOf(facts: Facts): BuildStep['argv'] {
  const named = (kind: string): string[] => productionSets(facts).flatMap((one) => (one.kind === kind ? one.name : []));
  const sets = ['--only', ['main', ...named('group')].join(), ...named('extra').flatMap((name) => ['--extras', name])];
  return ['poetry', 'install', ...sets, '--no-root', '--compile', '--no-interaction'];
}

export const poetry = pythonStack('.venv', {
  programs: ['python3', 'poetry'],
  isUsed: (facts) => isManagedBy(facts, 'poetry'),
  install: (facts) => ({
    ...venvSteps(facts, 'poetry', installOf(facts), ['poetry', 'run', 'python', '-m', 'pip', 'install']),
    // Without the second variable, Poetry 1 builds for the Python that runs Poetry.
    buildVariables: { POETRY_VIRTUALENVS_IN_PROJECT: 'true', POETRY_VIRTUALENVS_PREFER_ACTIVE_PYTHON: 'true' },
  }),
});
