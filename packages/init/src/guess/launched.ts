import { generatedSecret } from '../asked.ts';
import { declaredOf } from '../declared/index.ts';
import { type Facts, sources } from '../facts.ts';
import type { MergedSettings } from '../frameworks/index.ts';
import {
  type BuildStep,
  declaredFact,
  type ProposedLaunch,
  type ProposedService,
  suspicion,
  type Variable,
} from '../model.ts';
import { searchPath } from '../search-path.ts';
import { stackOf } from '../stacks/index.ts';
import { type BuildNeeds, NO_STEPS, type StackBuild } from '../stacks/stack.ts';
import { standInFor } from '../stand-ins.ts';
import { assetsOf } from './assets.ts';
import { stepsOfBuilds } from './build-commands.ts';
import { imageSteps } from './image-steps.ts';
import { wordFrom } from './placeholders.ts';
import { isShellName, type Started } from './started.ts';

/** Turns the commands into a complete launch: install the packages, run the framework's steps, and seal everything. */
export function launched(
  facts: Facts,
  commands: BuildNeeds['commands'],
  settings: MergedSettings,
  { because, isSuspected }: { readonly because: string; readonly isSuspected?: boolean },
  tests = false,
): Omit<ProposedLaunch, 'kind' | 'name'> {
  const [started] = commands;
  const { service, language, several, brought } = started;
  const needs = { commands, keepsDevelopmentPackages: settings.keepsDevelopmentPackages, tests };
  const built: StackBuild = stackOf(facts, language)?.build(facts, needs) ?? NO_STEPS;
  const byStack = withSteps(built.steps, settings.steps).filter(({ stage }) => tests || stage !== 'test');
  const image = imageSteps(facts, language, byStack, built.programDirectories ?? []);
  const assets = assetsOf(facts, image?.buildsFrontEnd === true ? null : language, image !== null);
  const usual = image?.steps ?? byStack;
  const builds = commands.flatMap((one) => one.builds ?? []);
  const moved = stepsOfBuilds(builds, [...assets.steps, ...usual], built.programDirectories ?? []);
  // A front end and its server may share a workspace, which is installed once.
  const isDone = ({ argv, cwd = '.' }: BuildStep): boolean =>
    assets.steps.some((one) => one.cwd === cwd && one.argv.join() === argv.join());
  const steps = [...assets.steps, ...withSteps(usual, moved.steps).filter((one) => !isDone(one)), ...assets.lastSteps];

  const loadsApp = language === 'node' ? steps.some(({ id }) => id !== 'install') : settings.steps.length > 0;
  const buildVariables = {
    ...image?.buildVariables,
    ...assets.buildVariables,
    ...built.buildVariables,
    ...settings.buildVariables,
  };

  const variables = [
    ...started.variables.map(([name, value]): Variable => ({ name, value: wordFrom(value), why: because })),
    ...settings.variables,
    ...settings.generatedSecrets.map((name) => generatedSecret(name, 'a random value, generated once')),
    ...pathVariable(facts, commands, built),
    ...(built.variables ?? []),
    ...(image?.variables ?? []),
  ];

  const { buildCaches: cacheDirectories } = settings;
  const builder = cacheDirectories.length > 0 && steps.findLast(({ id, argv }) => [id, ...argv].includes('build'));
  return {
    steps: steps.map((step) => (step === builder ? { ...step, cacheDirectories } : step)),
    buildVariables: steps.length === 0 ? {} : { ...(loadsApp && placeholders(facts, settings)), ...buildVariables },
    registries: [...new Set([built, assets, image].flatMap((one) => one?.registries ?? []))],
    artifacts: built.artifacts ?? [{ id: 'app', path: '.', kind: 'directory' }],
    service,
    args: started.args.map(wordFrom),
    variables: variables.filter(({ name }, at) => variables.findIndex((one) => one.name === name) === at),
    several,
    brought: language === 'node' && sources(facts).length === 0 && !settings.serves ? brought : null,
    guesses: [
      (isSuspected === true ? suspicion : declaredFact)(said(service), because),
      ...assets.guesses,
      ...(image?.guesses ?? []),
      // Drop the guesses about steps that the Dockerfile's commands have replaced.
      ...built.guesses.filter(({ step }) => step === undefined || usual.some(({ id }) => id === step)),
      ...moved.guesses,
      ...settings.guesses,
      ...settings.generatedSecrets.map((name) => ({
        ...declaredFact(`${name} gets a random value once, as a secret`, 'its framework needs a secret key'),
        variable: name,
      })),
    ],
    doubts: [...started.doubts, ...(image?.doubts ?? []), ...assets.doubts, ...built.doubts, ...settings.doubts],
  };
}

/** Placeholders for the required variables, so that a build can load the app without its real secrets. */
function placeholders(facts: Facts, { postgres, generatedSecrets }: MergedSettings): Record<string, string> {
  const required = declaredOf(facts).variables.filter((one) => one.isRequired || one.isGenerated);
  const names = [...required, ...(postgres?.variables ?? [])].map(({ name }) => name);
  return Object.fromEntries(
    [...names, ...generatedSecrets]
      // Public variables get no placeholder, because a bundler would write it into the pages.
      .filter((name) => !/PUBLIC_|^(?:VITE|REACT_APP|VUE_APP)_/.test(name))
      .map((name) => [name, standInFor(name).inBuild]),
  );
}

/**
 * Inserts `added` among the stack's steps. A `generate` step goes before the build, which needs its code. Other steps
 * go after the build, but before `test` and `prune`.
 */
function withSteps(stackSteps: readonly BuildStep[], added: readonly BuildStep[]): readonly BuildStep[] {
  const rank = ({ id }: BuildStep): number => ['install', 'generate', '', 'test', 'prune'].indexOf(id);
  const position = (step: BuildStep): number => (rank(step) === -1 ? 2 : rank(step));
  // The stack's own steps keep their order.
  return added.reduce((steps, step) => {
    const installed = steps.findIndex(({ id }) => id === 'install');
    const at = steps.findIndex((one, index) => index > installed && position(one) > position(step));
    return steps.toSpliced(at === -1 ? steps.length : at, 0, step);
  }, stackSteps);
}

/** A shell or a package's program needs a PATH to find the programs that it starts. */
function pathVariable(facts: Facts, commands: readonly Started[], built: StackBuild): readonly Variable[] {
  const shells = commands.filter(({ service }) => isShellName(service.interpreter));
  if (shells.length === 0 && commands.every(({ brought }) => brought === null)) return [];
  const runs = commands.flatMap(({ service }) => [service.becomes?.interpreter, service.interpreter]);
  const tools = built.steps.map(({ argv }) => argv[0]);
  const binDirs = shells.length === 0 ? [] : (built.programDirectories ?? []).map((path) => `{artifact:app}/${path}`);
  const machine = searchPath(facts, [...runs.filter((name) => !isShellName(name ?? null)), ...tools, ...runs]);
  return [{ name: 'PATH', value: [...binDirs, machine].join(':'), why: 'where it finds the programs that it starts' }];
}

/** Describes how a program is started. */
export function said({ path, interpreter, interpreterArgs = [], module, becomes }: ProposedService): string {
  if (interpreter === null) return `${path ?? 'the built program'} is executed as it is`;
  if (interpreterArgs[0] === '-c') return `${interpreter} runs ${interpreterArgs[1]?.replace(/\nexit$/, '')}`;
  const runs = `${[interpreter, ...interpreterArgs].join(' ')} runs ${module ?? path}`;
  return becomes === undefined
    ? runs
    : `${runs}, which turns into ${becomes.interpreter ?? 'the program'} ${becomes.path}`;
}
