import { posix } from 'node:path';
import { DockerfileFault } from '@idunn/kernel/dockerfile';
import { TOOL_CACHE } from '../declared/files.ts';
import { followImage, locate, type StageLayout } from '../declared/image-build.ts';
import { holdsInBuild } from '../declared/image-variables.ts';
import { deploymentOf } from '../declared/index.ts';
import { type Facts, isTracked } from '../facts.ts';
import { type BuildStep, type Doubt, type Language, suspicion } from '../model.ts';
import { isWithin } from '../paths.ts';
import { orMade } from '../stacks/go.ts';
import { npmSteps } from '../stacks/node/steps.ts';
import { installed } from '../stacks/python/added.ts';
import { FRONT_END, pruneStep } from './assets.ts';
import { type ClassifiedCommand, classified, type ImageCommand } from './image-commands.ts';
import { commandsFor, isProgram, translated } from './image-translation.ts';
import { factsIn, stepIn } from './subfolder.ts';

/** Matches a localhost address in a variable that a bundler writes into the pages. */
const LOCAL_IN_PAGES = /\b(?:\w*PUBLIC|VITE|REACT_APP|VUE_APP)_\w+=['"]?\w+:\/\/(?:localhost|127\.0\.0\.1)\b[^\s;]*/g;

/** How many commands or packages a doubt names. */
const LIST_LIMIT = 12;

/**
 * Translates the app's Dockerfile into build steps that run without a container. `usual` are the stack's steps, which
 * install the server's packages and build its program. The Dockerfile's commands are placed around them. Returns `null`
 * if there is no usable Dockerfile.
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
  const actions = classified(top, image.actions);
  const copied = [...(image.layout?.placed.values() ?? []), ...actions.flatMap((one) => ('to' in one ? one.from : []))];
  const isScripted = commandsFor(actions, 'build').length > 0 && commandsFor(actions, 'compile').length === 0;
  const made = copied.filter((path) => isScripted && !top.tracked.some((one) => isWithin(one, path))).map(here);
  const build = { top, app, here, language, actions, usual: usual.map((step) => orMade(facts, step, made)), programs };

  // Rails builds its own assets, so only package installs and file copies are taken from the Dockerfile.
  const isForRuby = (one: (typeof actions)[number]): boolean =>
    'argv' in one ? /^(?:unknown|install)$/.test(one.purpose) || one.argv[0] === 'cp' : isTracked(top, one.from);
  const carried = language === 'rust' ? [] : actions.filter((one) => language !== 'ruby' || isForRuby(one));
  const { steps, fronts } = translated({ ...build, actions: carried });
  const added = steps.filter(({ id }) => !usual.some((one) => one.id === id)).length;

  const factsOf = (cwd: string): Facts => factsIn(top, posix.join(app, cwd));
  const installs = fronts.map((cwd) => npmSteps(factsOf(cwd), 'output'));
  // For a Node server, only folders named like a front end are pruned. The server may need any other packages.
  const prunable = fronts.filter((cwd) => language !== 'node' || FRONT_END.test(`${posix.basename(cwd)}/package.json`));
  const pruned = prunable.flatMap((cwd, at) =>
    pruneStep(facts, language, factsOf(cwd)).map((step) => stepIn(cwd, { ...step, id: `prune-${at + 1}` })),
  );

  const { variables, lost } = outputsOutside(top, image.layout, app, (path) => (facts.workspace ? path : here(path)));
  const fromPip = language === 'python' ? installed(facts) : [];
  const skipped = actions.filter((one) => 'argv' in one).filter((one) => isLeftOut(one, carried, fromPip));
  const isTaken = (path: string) => steps.some(({ argv }) => argv[2]?.startsWith(`install -D ${here(path)} `));
  const omitted = [
    ...skipped.map(({ text }) => text.replaceAll(/\s+/g, ' ').slice(0, 80)),
    ...lost.filter(([, from]) => !isProgram(build, from) && !isTaken(from)).map(([to, from]) => `COPY ${from} ${to}`),
  ];
  const packages = commandsFor(actions, 'system').filter(({ stage }) => image.lastStages.includes(stage));
  const local = steps.flatMap(({ argv }) => argv.join(' ').match(LOCAL_IN_PAGES) ?? []);

  return {
    steps: [...steps, ...pruned],
    /** Whether the Dockerfile builds the front end. If not, it may expect one that was built beforehand. */
    buildsFrontEnd:
      fronts.length > 0 || commandsFor(actions, 'build').some(({ argv }) => !/^(?:go|make)$/.test(argv[0] ?? '')),
    variables: variables.map((one) => ({ ...one, why: `where the build puts what ${file.path} copies there` })),
    buildVariables: Object.fromEntries(installs.flatMap(({ buildVariables = {} }) => Object.entries(buildVariables))),
    registries: installs.flatMap(({ registries = [] }) => registries),
    guesses:
      added === 0 ? [] : [suspicion(`${added} of its build steps do what ${file.path} does`, 'they are translated')],
    doubts: [
      ...listDoubt(`${file.path} builds an address into the pages that visitors cannot reach`, local, ', ', READDRESS),
      ...listDoubt(`these parts of ${file.path} are not carried over`, omitted, '; ', ADD_STEP),
      ...listDoubt(
        `${file.path} installs system packages, and Idunn does not`,
        packages.flatMap(systemPackages),
        ', ',
        INSTALL,
      ),
    ],
  };
}

/** Whether no step does what the command does. `fromPip` are the Python packages that the build installs. */
function isLeftOut(
  one: ClassifiedCommand,
  carried: ReturnType<typeof classified>,
  fromPip: readonly string[],
): boolean {
  const named = /\bpip3? install( .*)/.exec(one.argv.join(' ').toLowerCase())?.[1]?.match(PIP_PACKAGE) ?? [];
  if (one.purpose === 'none') return named.some((name) => !fromPip.includes(name));
  if (!carried.includes(one)) return one.purpose !== 'system' && !/^(?:mkdir|cargo|rustup)$/.test(one.argv[0] ?? '');
  return one.purpose === 'tools' ? commandsFor(carried, 'build').length === 0 : one.purpose === 'unknown';
}

const PIP_PACKAGE =
  /(?<=(?<! -[rce]) )(?!(?:pip|pipenv|setuptools|wheel|uv|poetry(?!==1))\b)[a-z][\w-]*(?=[ [<>=~]|$)/g;
const ADD_STEP = 'If the app needs one, add it to the recipe as a [[step]].';
const READDRESS = 'Put the public address into that [[step]] of the recipe.';
const INSTALL = 'Install those that the app needs on the server.';

function listDoubt(what: string, items: readonly string[], separator: string, remedy: string): readonly Doubt[] {
  const once = [...new Set(items)];
  const more = once.length > LIST_LIMIT ? `, and ${once.length - LIST_LIMIT} more` : '';
  return once.length === 0 ? [] : [{ what: `${what}: ${once.slice(0, LIST_LIMIT).join(separator)}${more}`, remedy }];
}

/** The system packages that a command installs, without those that only a build or a container needs. */
function systemPackages({ argv }: ImageCommand): readonly string[] {
  if (argv.some((word) => word.startsWith('--virtual'))) return [];
  return argv
    .slice(argv.findIndex((word) => /^(?:install|add)$/.test(word)) + 1)
    .filter((_, at, words) => !words.slice(0, at).includes('||'))
    .flatMap((word) => word.split(/\s+/))
    .filter((word) => /^(?!ca-cert|tzdata|curl$|wget$|bash$|tini|dumb-init|gosu|su-exec|shadow)\w/.test(word));
}

/**
 * Looks at the files that the image copies outside the app's directory. Returns the variables that point to them, and
 * as `lost` the build outputs that the app could no longer find.
 */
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
  const appDirectory = [...layout.roots].find(([, folder]) => folder === app)?.[0] ?? layout.directory;
  const lost = [...layout.placed].filter(
    ([to, from]) =>
      !TOOL_CACHE.test(from) &&
      !top.tracked.some((one) => isWithin(one, from)) &&
      !named.some(({ path }) => isWithin(path, from)) &&
      posix.join(app, posix.relative(appDirectory, to)) !== from &&
      !/\/s?bin\//.test(to),
  );
  return { variables: named.map(({ name, value }) => ({ name, value })), lost };
}
