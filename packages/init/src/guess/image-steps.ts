import { posix } from 'node:path';
import { DockerfileFault } from '@idunn/kernel/dockerfile';
import { followImage, type ImageAction, locate, type StageLayout } from '../declared/image-build.ts';
import { holdsInBuild } from '../declared/image-variables.ts';
import { deploymentOf, TOOL_CACHE } from '../declared/index.ts';
import { evidence, type Facts, sources } from '../facts.ts';
import { type BuildStep, declaredFact, type Language } from '../model.ts';
import { npmSteps } from '../stacks/node/steps.ts';
import type { StackBuild } from '../stacks/stack.ts';
import { pruneStep } from './assets.ts';
import { argvOf, asTolerant, FOR_SERVING, isSameBuild, withFlags } from './image-argv.ts';
import { purposeOfCommand, unwrapped } from './image-commands.ts';
import { quotedWord } from './shell-line.ts';
import { factsIn, stepIn } from './subfolder.ts';

/** The path that a trial gives. Without the variable, some libraries skip the app's own settings file too. */
const HOME = { name: 'HOME', value: '/idunn-home', why: 'a container has a home; this one is not writable' };

const BUILD_MS = 1_800_000;
/** How many commands or packages a doubt names. */
const NAMED = 12;

/**
 * The build that the app's Dockerfile declares, without an image. `usual` are the stack's steps: they install the
 * server's packages and place its program, and the Dockerfile's commands go around them. `null` without a Dockerfile.
 */
export function imageSteps(
  facts: Facts,
  language: Language | null,
  usual: readonly BuildStep[],
  programs: readonly string[],
) {
  const { folder: app = '.', facts: top = facts } = facts.outer ?? {};
  const file = deploymentOf(top).dockerfiles.find(
    ({ obstacle, context, isOfApp }) => obstacle === null && (context === '.' ? isOfApp : context === app),
  );
  if (file === undefined || language === null) return null;
  let image: ReturnType<typeof followImage>;
  try {
    image = followImage(top, file, app);
  } catch (error) {
    if (error instanceof DockerfileFault) return null;
    throw error;
  }
  const here = (path: string): string => posix.relative(`/${app}`, `/${path}`) || '.';
  const all = image.actions.flatMap<ImageAction>((one) => ('argv' in one ? unwrapped(top, one) : one));
  const commands = all.flatMap((one, at) => ('argv' in one ? { ...one, at, purpose: purposeOfCommand(top, one) } : []));
  const those = (purpose: string) => commands.filter((one) => one.purpose === purpose);
  // The stack puts the compiled program where the recipe expects it.
  const isProgram = (path: string): boolean =>
    those('compile').length > 0 &&
    !top.tracked.includes(path) &&
    (/(?:^|\/)(?:target|bin|libs)(?:\/|$)/.test(path) ||
      those('compile').some(({ argv }) => argv.some((word) => posix.basename(word) === posix.basename(path))));
  const own = language === 'node' ? usual.find(({ id }) => id === 'install') : undefined;
  const pending = [...usual];
  const steps: BuildStep[] = [];
  const fronts = new Map<string, StackBuild>();
  const take = (next: RegExp): void => {
    const at = pending.findIndex(({ id }) => next.test(id));
    steps.push(...pending.splice(0, at === -1 ? pending.length : at));
  };
  const add = (name: string, argv: BuildStep['argv'], cwd = '.'): void => {
    const isRepeated = name === 'install' && steps.some((one) => one.cwd === cwd && one.argv.join() === argv.join());
    if (!isRepeated) steps.push({ id: `${name}-${steps.length + 1}`, stage: 'build', argv, cwd, timeoutMs: BUILD_MS });
  };
  const isTranslated = language !== 'ruby' && language !== 'rust';
  for (const [at, one] of isTranslated ? all.entries() : []) {
    if (!('argv' in one)) {
      const [from, to] = [quotedWord(here(one.from)), quotedWord(here(one.to))];
      const folder = one.isFile ? quotedWord(posix.dirname(here(one.to))) : to;
      const line = `${folder === '.' ? '' : `mkdir -p ${folder} && `}cp -R ${from}${one.isFile ? '' : '/.'} ${to}`;
      // A command that is not carried over may have made the source.
      const mayLack = those('unknown').some((other) => other.at < at && other.stage !== one.stage);
      // A jar is sealed alone, and a copy of the whole into a part of it would never end.
      const isUseless = (language === 'java' && pending.length < usual.length) || one.to.startsWith(`${one.from}/`);
      if (!isProgram(one.from) && !isUseless && !/(?:\.md|LICEN[CS]E)$/.test(one.from))
        add('copy', ['sh', '-c', mayLack ? `${line} || true` : line]);
      continue;
    }
    const [purpose, cwd, line] = [purposeOfCommand(top, one), here(one.cwd ?? '.'), one.argv.join(' ')];
    const isOwn = own !== undefined && ['.', own.cwd].includes(cwd);
    if (purpose === 'install' && isOwn) {
      const index = pending.findIndex(({ id }) => id === 'install');
      const builds =
        own.cwd === undefined ? those('build').some((other) => other.cwd === one.cwd) : those('build').length > 0;
      const step = pending[index];
      if (step !== undefined && one.argv[0] === step.argv[0]) pending[index] = asTolerant(step, one, builds);
    } else if (purpose === 'install') {
      // One folder stands for every stage here, so a later install must not remove what a build needs.
      if (!FOR_SERVING.test(line) || !fronts.has(cwd)) add('install', argvOf(one, []), cwd);
      fronts.set(cwd, npmSteps(factsIn(top, one.cwd ?? '.'), 'output'));
    } else if (purpose === 'compile' || (purpose === 'python' && line.includes(' collectstatic'))) {
      const step = pending.find(({ id, argv }) => /^(?:build|assets)\b/.test(id) && isSameBuild(argv, one));
      if (step === undefined) continue;
      take(new RegExp(`^${step.id}$`));
      pending.shift();
      steps.push({ ...step, argv: argvOf({ ...one, argv: withFlags(step.argv, one) }, []) });
    } else if (purpose === 'python' || purpose === 'build') {
      if (purpose === 'python' || (!fronts.has(cwd) && (own !== undefined || (language === 'python' && cwd === '.'))))
        take(/^(?:build|assets|test|prune)$/);
      if (isOwn && pending[0]?.id === 'build' && /\b(?:build|compile|tsc)/.test(line)) pending.shift();
      add('run', argvOf(one, cwd === '.' ? programs : []), cwd);
    } else if (purpose === 'arrange') {
      // An empty directory at the end is one for data.
      const isUsed = commands.some(
        (later) =>
          later.at > at &&
          later.stage === one.stage &&
          later.argv[0] !== 'mkdir' &&
          /build|python|arrange/.test(later.purpose),
      );
      const argv = one.argv[0] === 'mkdir' ? [...new Set(['mkdir', '-p', ...one.argv])] : one.argv;
      const mayFail = one.mayFail || those('unknown').some((other) => other.at < at && other.stage === one.stage);
      if (isUsed || argv[0] !== 'mkdir') add('files', argvOf({ ...one, argv, mayFail, variables: [] }, []), cwd);
    }
  }
  const added = steps.filter(({ id }) => !usual.some((one) => one.id === id)).length;
  const pruned = [...fronts.keys()].flatMap((cwd, at) =>
    pruneStep(facts, language, factsIn(top, posix.join(app, cwd))).map((step) =>
      stepIn(cwd, { ...step, id: `prune-${at + 1}` }),
    ),
  );
  const { variables, lost } = outputsOutside(top, image.layout, app, (path) => (facts.workspace ? path : here(path)));
  const left = [
    ...(isTranslated ? those('unknown').map(({ text }) => text.replaceAll(/\s+/g, ' ').slice(0, 80)) : []),
    ...lost.filter(([, from]) => !isProgram(from)).map(([to, from]) => `COPY ${from} ${to}`),
  ];
  const packages = those('system')
    .filter(({ stage, argv }) => image.lastStages.includes(stage) && !argv.some((word) => word.startsWith('--virtual')))
    .flatMap(({ argv }) =>
      argv
        .slice(argv.findIndex((word) => /^(?:install|add)$/.test(word)) + 1)
        .join(' ')
        .split(/\s+/),
    )
    .filter((word) => /^(?!ca-cert|tzdata|curl$|wget$|bash$|tini|dumb-init|gosu|su-exec|shadow)\w/.test(word));
  return {
    steps: [...steps, ...pending, ...pruned],
    /** Whether it shows the whole build. Otherwise it may expect a front end that was built before. */
    buildsFrontEnd: fronts.size > 0 || those('build').some(({ argv }) => !/^(?:go|make)$/.test(argv[0] ?? '')),
    variables: [
      ...variables.map((one) => ({ ...one, why: `where the build puts what ${file.path} copies there` })),
      // The home of an app that names it may need a store.
      ...(language === 'node' && evidence(sources(facts), /\bHOME\b|homedir/) === null ? [HOME] : []),
    ],
    buildVariables: Object.assign({}, ...[...fronts.values()].map((one) => one.buildVariables)) as Record<
      string,
      string
    >,
    registries: [...fronts.values()].flatMap(({ registries = [] }) => registries),
    guesses:
      added === 0 ? [] : [declaredFact(`${added} of its build steps follow ${file.path}`, 'it declares the build')],
    doubts: [
      left.length > 0 && {
        what: `these parts of ${file.path} are not carried over: ${listed(left, '; ')}`,
        remedy: 'If the app needs one, add it to the recipe as a [[step]].',
      },
      packages.length > 0 && {
        what: `${file.path} installs system packages, and Idunn does not: ${listed(packages, ', ')}`,
        remedy: 'Install those that the app needs on the server.',
      },
    ].filter((one) => one !== false),
  };
}

function listed(items: readonly string[], separator: string): string {
  const once = [...new Set(items)];
  return once.slice(0, NAMED).join(separator) + (once.length > NAMED ? `, and ${once.length - NAMED} more` : '');
}

/** For what the image holds outside the app's directory: the variables that name it, and the outputs that are lost. */
function outputsOutside(
  top: Facts,
  layout: StageLayout | undefined,
  app: string,
  inArtifact: (path: string) => string,
) {
  if (layout === undefined) return { variables: [], lost: [] };
  const outside = { ...layout, roots: new Map() };
  const named = [...layout.variables].flatMap(([name, value]) => {
    const path = /^\/[\w./-]+$/.test(value) && holdsInBuild(name) ? locate(outside, value) : null;
    return path === null || TOOL_CACHE.test(path) ? [] : { name, value: `{artifact:app}/${inArtifact(path)}`, path };
  });
  const home = [...layout.roots].find(([, folder]) => folder === app)?.[0] ?? layout.directory;
  const lost = [...layout.placed].filter(
    ([to, from]) =>
      !TOOL_CACHE.test(from) &&
      !top.tracked.some((one) => `${one}/`.startsWith(`${from}/`)) &&
      !named.some(({ path }) => `${path}/`.startsWith(`${from}/`)) &&
      posix.join(app, posix.relative(home, to)) !== from &&
      !/\/s?bin\//.test(to),
  );
  return { variables: named.map(({ name, value }) => ({ name, value })), lost };
}
