// Turns the commands and copies of a Dockerfile into build steps, and interleaves them with the stack's steps.

import { posix } from 'node:path';
import type { Facts } from '../facts.ts';
import type { BuildStep, Language } from '../model.ts';
import { buildStep } from '../stacks/stack.ts';
import { argvOf, asTolerant, FOR_SERVING, isSameBuild, withFlags } from './image-argv.ts';
import { type ClassifiedCommand, type ImageCopy, toolsIn } from './image-commands.ts';
import { quotedWord } from './shell-line.ts';

/** The folder for the packages that the image installs globally with npm. */
const TOOLS = '.tools';

interface ImageBuild {
  /** The facts of the repository's top folder. The paths in `actions` are relative to that folder. */
  readonly top: Facts;
  readonly app: string;
  /** Converts a path from the repository's top into one relative to the app's directory. */
  readonly here: (path: string) => string;
  readonly language: Language;
  readonly actions: readonly (ClassifiedCommand | ImageCopy)[];
  /** The stack's steps. */
  readonly usual: readonly BuildStep[];
  readonly programs: readonly string[];
}

interface Translation extends ImageBuild {
  readonly steps: BuildStep[];
  /** The stack's steps that have not been moved to `steps` yet. */
  readonly pending: BuildStep[];
  /** The directories where packages were installed, apart from the server's own. */
  readonly fronts: Set<string>;
}

export const commandsFor = (actions: ImageBuild['actions'], ...purposes: readonly ClassifiedCommand['purpose'][]) =>
  actions.filter((one) => 'argv' in one).filter(({ purpose }) => purposes.includes(purpose));

/** Whether the path is the compiled program. That needs no copy, as the stack puts it where the recipe expects it. */
export function isProgram({ top, actions }: ImageBuild, path: string): boolean {
  const words = commandsFor(actions, 'compile').flatMap(({ argv }) => argv.map((word) => posix.basename(word)));
  const isOutput = /(?:^|\/)(?:target|bin|libs)(?:\/|$)/.test(path) || words.includes(posix.basename(path));
  return words.length > 0 && isOutput && !top.tracked.includes(path);
}

export function translated(build: ImageBuild): { readonly steps: BuildStep[]; readonly fronts: string[] } {
  const state: Translation = { ...build, steps: [], pending: [...build.usual], fronts: new Set() };
  for (const [at, action] of build.actions.entries()) {
    if (!('argv' in action)) copy(state, action, at);
    else if (action.purpose === 'tools' && commandsFor(build.actions, 'build').length > 0)
      addStep(state, 'tools', ['npm', 'install', '-g', '--prefix', TOOLS, ...toolsIn(action.argv)]);
    else if (action.purpose === 'install') install(state, action);
    else if (action.purpose === 'compile' || (action.purpose === 'python' && action.argv.includes('collectstatic')))
      replaceBuild(state, action);
    else if (action.purpose === 'python' || action.purpose === 'build') run(state, action);
    else if (action.purpose === 'arrange') arrange(state, action, at);
  }
  return { steps: [...state.steps, ...state.pending], fronts: [...state.fronts] };
}

function addStep({ steps }: Translation, name: string, argv: BuildStep['argv'], cwd = '.'): void {
  steps.push(buildStep(`${name}-${steps.length + 1}`, argv, { cwd }));
}

/** Moves the pending steps before the first match to `steps`. Moves all of them if none matches. */
function placeUpTo({ steps, pending }: Translation, isNext: (step: BuildStep) => boolean): void {
  const at = pending.findIndex(isNext);
  steps.push(...pending.splice(0, at === -1 ? pending.length : at));
}

/** The step that installs the packages of a server in Node. */
const serverInstall = ({ language, usual }: ImageBuild): BuildStep | undefined =>
  language === 'node' ? usual.find(({ id }) => id === 'install') : undefined;
const covers = (step: BuildStep | undefined, cwd: string): boolean =>
  step !== undefined && ['.', step.cwd].includes(cwd);

function copy(state: Translation, one: ImageCopy, at: number): void {
  const { here, language, pending, usual, actions } = state;
  // Skip a copy after Java's build, because only the jar is sealed. Also skip a copy of a directory into itself.
  const isUseless = (language === 'java' && pending.length < usual.length) || one.to.startsWith(`${one.from}/`);
  if (isUseless || isProgram(state, one.from) || /(?:\.md|LICEN[CS]E)$/.test(one.from)) return;
  const [from, to] = [quotedWord(here(one.from)), quotedWord(here(one.to))];
  const folder = one.isFile ? quotedWord(posix.dirname(here(one.to))) : to;
  const paths = one.from.includes('*') ? `${here(one.from)} ${folder}` : `${from}${one.isFile ? '' : '/.'} ${to}`;
  const line = `${folder === '.' ? '' : `mkdir -p ${folder} && `}cp -R ${paths}`;
  // The copy is allowed to fail if its source may come from a command that was left out.
  const mayLack = commandsFor(actions.slice(0, at), 'unknown').some(({ stage }) => stage !== one.stage);
  addStep(state, 'copy', ['sh', '-c', mayLack ? `${line} || true` : line]);
}

function install(state: Translation, one: ClassifiedCommand): void {
  const { steps, pending, fronts } = state;
  const [npmStep, cwd] = [serverInstall(state), state.here(one.cwd ?? '.')];
  if (covers(npmStep, cwd)) {
    const at = pending.findIndex(({ id }) => id === 'install');
    const builds = commandsFor(state.actions, 'build').some(
      (other) => npmStep?.cwd !== undefined || other.cwd === one.cwd,
    );
    const step = pending[at];
    if (step !== undefined && one.argv[0] === step.argv[0]) pending[at] = asTolerant(step, one, builds);
    return;
  }

  const argv = argvOf(one, []);
  const isRepeated = steps.some((step) => step.cwd === cwd && step.argv.join() === argv.join());
  // All stages share one folder here, so a later production install is skipped: it would remove what a build needs.
  const removes = fronts.has(cwd) && FOR_SERVING.test(one.argv.join(' '));
  if (!isRepeated && !removes) addStep(state, 'install', argv, cwd);
  fronts.add(cwd);
}

/** Puts the stack's equivalent step in this command's place, with this command's flags. */
function replaceBuild(state: Translation, command: ClassifiedCommand): void {
  const step = state.pending.find(({ id, argv }) => /^(?:build|assets)\b/.test(id) && isSameBuild(argv, command));
  if (step === undefined) return;
  placeUpTo(state, (next) => next === step);
  state.pending.shift();
  state.steps.push({ ...step, argv: argvOf({ ...command, argv: withFlags(step.argv, command) }, []) });
}

function run(state: Translation, one: ClassifiedCommand): void {
  const { language, pending, fronts, programs } = state;
  const [npmStep, cwd] = [serverInstall(state), state.here(one.cwd ?? '.')];
  const isOfServer = !fronts.has(cwd) && (npmStep !== undefined || (language === 'python' && cwd === '.'));
  // A build at the top of a workspace also builds its packages, so their separate steps are dropped.
  if (npmStep?.cwd === cwd && cwd !== '.' && /^\S+ (?:run )?(?:turbo (?:run )?)?build(?: |$)/.test(one.argv.join(' ')))
    pending.splice(0, Infinity, ...pending.filter(({ id }) => !id.startsWith('build-package-')));
  if (one.purpose === 'python' || isOfServer) placeUpTo(state, ({ id }) => /^(?:build|assets|test|prune)$/.test(id));
  // The Dockerfile's build command replaces the stack's.
  if (covers(npmStep, cwd) && pending[0]?.id === 'build' && /\b(?:build|compile|tsc)/.test(one.argv.join(' ')))
    pending.shift();

  const hasTools = state.steps.some(({ id }) => id.startsWith('tools-'));
  const tools = hasTools ? [posix.relative(`/${one.cwd}`, `/${state.app}/${TOOLS}/bin`)] : [];
  // pip installs its programs for every directory, and npm only for its package's.
  const programFolders = cwd === '.' || one.purpose === 'python' ? programs : [];
  const fromHere = programFolders.map((path) => posix.relative(`/${one.cwd ?? ''}`, `/${state.app}/${path}`));
  addStep(state, 'run', argvOf(one, fromHere, tools), cwd);
}

function arrange(state: Translation, command: ClassifiedCommand, at: number): void {
  const inStage = (actions: ImageBuild['actions']) => actions.filter(({ stage }) => stage === command.stage);
  const later = commandsFor(inStage(state.actions.slice(at + 1)), 'build', 'python', 'arrange');
  const makesDirectory = ({ argv }: ClassifiedCommand): boolean => argv[0] === 'mkdir';
  // A mkdir with no later build or file command in its stage is taken to create a data directory, and gets no step.
  if ([command, ...later].every(makesDirectory)) return;
  const argv = makesDirectory(command) ? [...new Set(['mkdir', '-p', ...command.argv])] : command.argv;
  const mayFail = command.mayFail || commandsFor(inStage(state.actions.slice(0, at)), 'unknown').length > 0;
  addStep(state, 'files', argvOf({ ...command, argv, mayFail, variables: [] }, []), state.here(command.cwd ?? '.'));
}
