import { pythonStack } from './common.ts';
import { isManagedBy, venvSteps } from './lockfile.ts';

/** Without `--no-root`, Poetry would install the project itself as a path to the build directory. */
const INSTALL = ['poetry', 'install', '--only', 'main', '--no-root', '--compile', '--no-interaction'] as const;

export const poetry = pythonStack('.venv', {
  programs: ['python3', 'poetry'],
  isUsed: (facts) => isManagedBy(facts, 'poetry'),
  install: (facts) => ({
    ...venvSteps(facts, 'poetry', INSTALL, ['poetry', 'run', 'python', '-m', 'pip', 'install']),
    // Without the second variable, Poetry 1 builds for the Python that runs Poetry.
    buildVariables: { POETRY_VIRTUALENVS_IN_PROJECT: 'true', POETRY_VIRTUALENVS_PREFER_ACTIVE_PYTHON: 'true' },
  }),
});
