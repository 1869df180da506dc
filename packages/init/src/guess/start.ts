import { subcode } from '@idunn/kernel/messages';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { declaredOf } from '../declared/index.ts';
import { type Facts, isTracked } from '../facts.ts';
import { frameworksOf } from '../frameworks/index.ts';
import { stackOf, stacksOf } from '../stacks/index.ts';
import type { StartCandidate } from '../stacks/stack.ts';
import { declaredStarts, passedOver } from './declared-start.ts';
import { startedBy } from './follow.ts';
import { manifestFault, manifestOf } from './manifest.ts';
import { onOwnPort, unfitness } from './production-start.ts';
import { withoutVariables } from './split-command.ts';
import { isShellName, type Started } from './started.ts';

export interface FoundStart {
  readonly started: Started;
  readonly because: string;
  readonly isSuspected?: boolean;
  readonly isPackageEntry?: boolean;
}

/** For each language, the programs in a start command that show that the server is written in it. */
const STARTS = {
  java: /\bjava /,
  python: /\b(?:python3?|gunicorn|uvicorn|uwsgi|daphne|granian) /,
  ruby: /\b(?:bundle|rails|puma) /,
};

export const NO_START = 'nothing in the repository shows how its program is started';
const GIVE = 'Give the command: idunn init -- PROGRAM FILE ARGUMENT…, where {port} stands for its port.';
export const CORRECT = 'Correct the file, commit it, and run idunn init again.';

/** How the service starts: from the user's command, else a deployment file, a framework or a stack, in order. */
export function findStart(facts: Facts, words: readonly string[]): Answer<FoundStart> {
  const start = words.length > 0 ? startFromCommand(facts, words) : startFromRepository(facts);
  if (!start.ok || start.value.started.language !== null) return start;
  const { started } = start.value;
  if (!isShellName(started.service.interpreter)) return start;
  // A script whose program is unknown still needs the repository's packages.
  const [used] = [...frameworksOf(facts), ...stacksOf(facts).filter((one) => one.isUsed(facts))];
  return answered({ ...start.value, started: { ...started, language: used?.language ?? null } });
}

function startFromCommand(facts: Facts, argv: readonly string[]): Answer<FoundStart> {
  const found = resolveStart(facts, { argv, because: `you start it with ${argv.join(' ')}` });
  if (found !== null) return answered(found);
  return declined(
    'init-unrecognised',
    `${argv.join(' ')} leads to no file that Git tracks here, and to no program that its packages bring`,
    'Name a committed program, or an interpreter and a committed file: idunn init -- node server.js {port}. ' +
      'Where a build makes the program, write the recipe by hand: docs/reference/recipe.md.',
  );
}

function startFromRepository(facts: Facts): Answer<FoundStart> {
  const frameworks = frameworksOf(facts);
  const [obstacle] = frameworks.flatMap((one) => one.obstacle?.(facts) ?? []);
  const declared = declaredStarts(facts);
  const manifested = stacksOf(facts).filter(({ manifests }) => manifests.some((one) => isTracked(facts, one)));
  // A guessed script is assumed to be a maintainer's tool if its language has no manifest here, and another manifest or
  // a declared start identifies the app.
  const isStray = ({ started, isSuspected }: FoundStart): boolean =>
    isSuspected === true &&
    !manifested.some(({ language }) => language === started.language) &&
    (manifested.some(({ language }) => language !== 'node') || passedOver(facts, started) !== null);

  const all = [
    ...declared,
    ...frameworks.flatMap((one) => one.starts?.(facts) ?? []),
    ...(obstacle === undefined ? stacksOf(facts).flatMap((one) => one.starts(facts)) : []),
  ].flatMap((one) => resolveStart(facts, one) ?? []);
  const usable = all.filter(({ started }) => unfitness(facts, started) === null).filter((one) => !isStray(one));

  const line = declaredOf(facts).start?.value ?? '';
  const language = Object.entries(STARTS).find(([, program]) => program.test(line))?.[0];
  const isTooling = ({ isPackageEntry }: FoundStart): boolean =>
    isPackageEntry === true && manifestOf(facts)?.dependencies === undefined;
  // Even if the declared start cannot be used, it shows the server's language, so starts in that language are
  // preferred.
  const preferred = usable.filter((one, at) =>
    language === undefined
      ? !isTooling(one)
      : (at === 0 && one.because.includes(line)) || one.started.language === language,
  );
  const fitting = preferred.some(
    ({ started }) => started.language !== 'node' && stackOf(facts, started.language)?.isUsed(facts),
  )
    ? preferred
    : usable;

  const certain = fitting.filter(({ isSuspected }) => isSuspected !== true);
  // If there is also a server in another language, a program from an npm package only builds that server's assets.
  const nonNode = certain[0]?.started.brought ? certain.find(({ started }) => started.language !== 'node') : undefined;
  const chosen = nonNode ?? certain[0] ?? fitting[0];

  const unfit = all[0] === undefined ? null : unfitness(facts, all[0].started);
  const unfitDoubts = unfit === null ? [] : [{ what: `${all[0]?.because}, which ${unfit}`, remedy: GIVE }];
  if (chosen !== undefined) {
    const started = onOwnPort({ ...chosen.started, doubts: [...chosen.started.doubts, ...unfitDoubts] });
    const dropped = chosen.because === declared[0]?.because ? null : passedOver(facts, started);
    return answered({
      ...chosen,
      started,
      ...(dropped && { because: `${chosen.because}; ${dropped}`, isSuspected: true }),
    });
  }

  const broken = manifestFault(facts);
  if (broken !== null) return declined('init-unrecognised', broken, CORRECT);
  const doubt = obstacle ?? unfitDoubts[0];
  if (doubt !== undefined) return declined('init-unrecognised', doubt.what, doubt.remedy);
  return declined('init-unrecognised', NO_START, GIVE, subcode('no-start-command'));
}

function resolveStart(facts: Facts, start: StartCandidate): FoundStart | null {
  const line = 'argv' in start ? withoutVariables(start.argv) : null;
  const started = 'started' in start ? start.started : line && startedBy(facts, line);
  const { because, doubts = [], isSuspected = false, isPackageEntry = false } = start;
  return (
    started && { started: { ...started, doubts: [...started.doubts, ...doubts] }, because, isSuspected, isPackageEntry }
  );
}
