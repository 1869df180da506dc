import { isTracked } from '../../facts.ts';
import { buildStep } from '../stack.ts';
import { pythonStack } from './common.ts';
import { isManagedBy, isUvMember, venvSteps } from './lockfile.ts';
import { productionSets, pyprojectOf } from './requirements.ts';

export const uv = pythonStack('.venv', {
  programs: ['python3', 'uv'],
  isUsed: (facts) => isManagedBy(facts, 'uv'),
  install(facts) {
    // The sync uses --no-editable, because an editable package would point into the build directory. It uses --frozen,
    // because --locked would refuse a lockfile that lacks only the project's own new version.
    const locked = isTracked(facts, 'uv.lock') ? ['--frozen'] : [];
    const member = isUvMember(facts) ? ['--package', pyprojectOf(facts).project?.name ?? ''] : [];
    const setFlags = productionSets(facts).flatMap(({ kind, name }) => [`--${kind}`, name]);
    const sync = ['uv', 'sync', ...locked, ...member, '--no-dev', ...setFlags, '--no-editable'] as const;
    const venvBuild = venvSteps(
      facts,
      'uv',
      [...sync, '--no-install-project'],
      ['uv', 'pip', 'install', '--python', '.venv'],
    );
    const isPackage = pyprojectOf(facts)['build-system'] !== undefined;
    return {
      ...venvBuild,
      steps: [...venvBuild.steps, ...(isPackage ? [buildStep('install-project', [...sync, '--inexact'])] : [])],
      // The packages must fit the interpreter that runs them, so uv may not take one of its own.
      buildVariables: { UV_PYTHON: 'python3', UV_PYTHON_PREFERENCE: 'only-system', UV_COMPILE_BYTECODE: '1' },
    };
  },
});
