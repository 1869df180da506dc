import { type Answer, answered, declined } from '@idunn/schemas/answer';
import type { Facts } from '../facts.ts';
import { frameworksOf } from '../frameworks/index.ts';
import { STACKS, stacksOf } from '../stacks/index.ts';
import type { StartCandidate } from '../stacks/stack.ts';
import { withoutBuilds } from './build-commands.ts';
import { startedBy, startedByLine } from './follow.ts';
import { manifestFault } from './manifest.ts';
import { procfileEntry } from './procfile.ts';
import { wholeShellLine } from './shell-line.ts';
import { withoutVariables } from './split-command.ts';
import { isShellName, type Started } from './started.ts';

export interface FoundStart {
  readonly started: Started;
  readonly because: string;
}

export const NO_START = 'nothing in the repository shows how its program is started';
export const CORRECT = 'Correct the file, commit it, and run idunn init again.';

/** How the service starts: from the user's command, else the Procfile, a framework or a stack, in that order. */
export function findStart(facts: Facts, words: readonly string[]): Answer<FoundStart> {
  const found = words.length > 0 ? given(facts, words) : shown(facts);
  if (!found.ok || found.value.started.language !== null) return found;
  const { started, because } = found.value;
  if (!isShellName(started.service.interpreter)) return found;
  // A script whose program is unknown still needs the repository's packages.
  const [used] = [...frameworksOf(facts), ...stacksOf(facts).filter((one) => one.isUsed(facts))];
  return answered({ started: { ...started, language: used?.language ?? null }, because });
}

function given(facts: Facts, argv: readonly string[]): Answer<FoundStart> {
  const found = firstOf(facts, [{ argv, because: `you start it with ${argv.join(' ')}` }]);
  if (found !== null) return answered(found);
  return declined(
    'init-unrecognised',
    `${argv.join(' ')} leads to no file that Git tracks here, and to no program that its packages bring`,
    'Name a committed program, or an interpreter and a committed file: idunn init -- node server.js {port}. ' +
      'Where a build makes the program, write the recipe by hand: docs/reference/recipe.md.',
  );
}

function shown(facts: Facts): Answer<FoundStart> {
  const web = procfileEntry(facts, 'web');
  if (web !== null) {
    const { line, builds } = withoutBuilds(web.command);
    const started = startedByLine(facts, line, 'Procfile') ?? unfollowed(line);
    return answered({ started: { ...started, builds }, because: web.because });
  }
  const frameworks = frameworksOf(facts);
  const [obstacle] = frameworks.flatMap((one) => one.obstacle?.(facts) ?? []);
  const found = firstOf(facts, [
    ...frameworks.flatMap((one) => one.starts?.(facts) ?? []),
    ...(obstacle === undefined ? stacksOf(facts).flatMap((one) => one.starts(facts)) : []),
  ]);
  if (found !== null) return answered(found);
  const broken = manifestFault(facts);
  if (broken !== null) return declined('init-unrecognised', broken, CORRECT);
  if (obstacle !== undefined) return declined('init-unrecognised', obstacle.what, obstacle.remedy);
  const below = programsBelow(facts);
  if (below.length > 0) {
    return declined(
      'init-unrecognised',
      `nothing here shows how a program is started, but there are programs in ${below.slice(0, 10).join(', ')}`,
      `Run init once for each: idunn init --repository ${below[0]}.`,
    );
  }
  return declined(
    'init-unrecognised',
    NO_START,
    'Give the command: idunn init -- PROGRAM FILE ARGUMENT…, for example idunn init -- python3 app.py {port}.',
  );
}

function firstOf(facts: Facts, starts: readonly StartCandidate[]): FoundStart | null {
  for (const start of starts) {
    const line = 'argv' in start ? withoutVariables(start.argv) : null;
    const started = 'started' in start ? start.started : line && startedBy(facts, line);
    if (started === null) continue;
    return { started: { ...started, doubts: [...started.doubts, ...(start.doubts ?? [])] }, because: start.because };
  }
  return null;
}

const unfollowed = (command: string): Started => ({
  ...wholeShellLine(command, 'Procfile'),
  doubts: [
    {
      what: 'the web line of the Procfile leads to no program that init knows, so a shell runs it as it is',
      remedy: 'Check that a step of the recipe or the machine provides every program that it starts.',
    },
  ],
});

/** The directories of a monorepo that have their own manifest. A package without a start script is a library. */
function programsBelow({ texts }: Facts): readonly string[] {
  const manifests = new Set(['Procfile', ...STACKS.flatMap((one) => one.manifests)]);
  const directories = texts.flatMap(({ path, text }) => {
    const [, directory, name = ''] = /^(.+)\/([^/]+)$/.exec(path) ?? [];
    const isLibrary = name === 'package.json' && !/"start"\s*:|"@sveltejs\/adapter-node"/.test(text);
    return directory === undefined || !manifests.has(name) || isLibrary ? [] : [directory];
  });
  return [...new Set(directories)];
}
