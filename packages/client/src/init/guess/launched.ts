import { type Facts, sources } from '../facts.ts';
import type { ProposedLaunch, ProposedService, Variable } from '../model.ts';
import { searchPath } from '../search-path.ts';
import { javaSteps } from './java-steps.ts';
import { type GuessedSteps, npmSteps } from './npm-steps.ts';
import { pipSteps } from './pip-steps.ts';
import { isShellName, type Started } from './started.ts';
import { wordFrom } from './words.ts';

/** What a command line starts as a whole launch: its packages installed, the repository sealed with them. */
export function launched(facts: Facts, started: Started, because: string): Omit<ProposedLaunch, 'kind' | 'name'> {
  const { service, language, several, brought } = started;
  const built = stepsOf(facts, started);
  const own = started.variables.map(([name, value]): Variable => ({ name, value: wordFrom(value), why: because }));
  const usual = [...usualVariables(facts, started), ...('variables' in built ? built.variables : [])];
  const variables = [...own, ...usual.filter(({ name }) => own.every((one) => one.name !== name))];
  return {
    steps: built.steps,
    artifacts: [{ id: 'app', path: '.', kind: 'directory' }],
    service,
    args: started.args.map(wordFrom),
    variables,
    several,
    brought: language === 'node' && sources(facts).length === 0 ? brought : null,
    guesses: [{ what: said(service), because }, ...built.guesses],
    doubts: [...started.doubts, ...built.doubts],
  };
}

function stepsOf(facts: Facts, { language, service }: Started): GuessedSteps | ReturnType<typeof pipSteps> {
  switch (language) {
    case 'node':
      return npmSteps(facts);
    case 'python':
      return pipSteps(facts);
    case 'java':
      return javaSteps(facts, (service.becomes ?? service).path);
    case null:
      return { steps: [], guesses: [], doubts: [] };
  }
}

function usualVariables(facts: Facts, { service, language, brought }: Started): Variable[] {
  const { interpreter, becomes } = service;
  const looks = isShellName(interpreter) || brought !== null;
  const path = searchPath(facts, [becomes?.interpreter, language === 'python' ? 'python3' : language, interpreter]);
  return [
    ...(language === 'node' ? [{ name: 'NODE_ENV', value: 'production', why: 'usual for a server' }] : []),
    ...(looks ? [{ name: 'PATH', value: path, why: 'where it finds the programs that it starts' }] : []),
  ];
}

/** A program in the words that start it. */
function said({ path, interpreter, interpreterArgs = [], module, becomes }: ProposedService): string {
  if (interpreter === null) return `${path} is executed as it is`;
  const runs = `${[interpreter, ...interpreterArgs].join(' ')} runs ${module ?? path}`;
  return becomes === undefined
    ? runs
    : `${runs}, which turns into ${becomes.interpreter ?? 'the program'} ${becomes.path}`;
}
