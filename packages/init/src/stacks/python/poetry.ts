import type { Facts } from '../../facts.ts';
import { quotedWord } from '../../guess/shell-line.ts';
import type { BuildStep } from '../../model.ts';
import { pythonStack } from './common.ts';
import { isManagedBy, venvSteps } from './lockfile.ts';
import { productionSets } from './requirements.ts';

/** Without `--no-root`, Poetry would install the project itself as a path to the build directory. */
function installOf(facts: Facts): BuildStep['argv'] {
  const named = (kind: string): string[] => productionSets(facts).flatMap((one) => (one.kind === kind ? one.name : []));
  const sets = ['--only', ['main', ...named('group')].join(), ...named('extra').flatMap((name) => ['--extras', name])];
  const install = `poetry install ${sets.map(quotedWord).join(' ')} --no-root --compile --no-interaction`;
  // Poetry looks for `python`, which Debian lacks, and would then build for the Python that runs Poetry.
  return ['sh', '-c', `poetry env use python3 && ${install}`];
}

export const poetry = pythonStack('.venv', {
  programs: ['python3', 'poetry'],
  isUsed: (facts) => isManagedBy(facts, 'poetry'),
  install: (facts) => ({
    ...venvSteps(facts, 'poetry', installOf(facts), ['poetry', 'run', 'python', '-m', 'pip', 'install']),
    buildVariables: { POETRY_VIRTUALENVS_IN_PROJECT: 'true' },
  }),
});
