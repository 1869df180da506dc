// Chooses the compose files or the Dockerfile that `idunn up` runs.
import { relative, resolve } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import { type FoundProjectFiles, isDockerfile, judgeChoices, pathsOf, projectChoices } from '@idunn/init';
import type { ProjectClone } from '../edge/project-clone.ts';
import type { Dialogue } from './questions.ts';
import { readIn } from './values.ts';

export const namesOf = (project: FoundProjectFiles): string => pathsOf(project).join(' with ');

const notCommitted = (paths: readonly string[]): Answer<never> =>
  declined(
    'init-repository-unusable',
    `${paths.join(' and ')} ${paths.length === 1 ? 'is' : 'are'} not committed, and Idunn deploys commits`,
    'Commit your work with git add and git commit, and run the command again.',
  );

/** Checks the files that `--compose` names. The user gives their paths relative to `directory`. */
export async function namedFiles(
  clone: ProjectClone,
  directory: string,
  named: readonly string[],
): Promise<Answer<FoundProjectFiles>> {
  const files = named.map((file) => relative(clone.top, resolve(directory, file)).replaceAll('\\', '/'));
  const committed = await clone.committed();
  const missing = files.filter((file) => !committed.includes(file));
  if (missing.length > 0 && clone.isFolder) {
    const remedy = 'Correct the path. Further files must lie in the folder of the first.';
    return declined('init-unrecognised', `${clone.top} has no file ${missing.join(' or ')}`, remedy);
  }
  if (missing.length > 0) {
    const uncommitted = await clone.uncommitted();
    if (missing.every((file) => uncommitted.includes(file))) return notCommitted(missing);
    const reason = `the commit has no file ${missing.join(' or ')}`;
    return declined('init-repository-unusable', reason, 'Give --compose the path of a committed file.');
  }

  const dockerfile = files.find(isDockerfile);
  if (dockerfile === undefined) return answered({ files });
  if (files.length === 1) return answered({ files: [], dockerfile });
  return declined('init-unrecognised', `${dockerfile} is not a compose file`, 'Name compose files, or one Dockerfile.');
}

/** Whether the clone has a compose file or a Dockerfile, committed or not. */
export const hasProjectFiles = async (clone: ProjectClone): Promise<boolean> =>
  projectChoices([...(await clone.committed()), ...(await clone.uncommitted())], clone.prefix).choices.length > 0;

export async function chooseFiles(clone: ProjectClone, dialogue: Dialogue): Promise<Answer<FoundProjectFiles>> {
  const [committed, uncommitted] = [await clone.committed(), await clone.uncommitted()];
  const { choices, hasDefault } = projectChoices(committed, clone.prefix);
  // Refuse if the file that Compose would choose is not committed. Running other files instead would be a surprise.
  const [onDisk] = projectChoices([...committed, ...uncommitted], clone.prefix).choices;
  const [first, second] = choices;
  const [main = ''] = onDisk === undefined ? [] : pathsOf(onDisk);
  if (first === undefined || !committed.includes(main)) return notCommitted([main]);
  if (hasDefault && second === undefined) return answered(first);

  const judged = await judgeChoices(choices, async (path) => (await readIn(clone, path))?.toString() ?? null);
  const ranked = judged.map(({ choice }) => choice);
  if (!dialogue.isScript) {
    const chosen = await dialogue.choose('Which files describe the project on a server?', ranked.map(namesOf));
    return chosen.ok ? answered(ranked[chosen.value] ?? first) : chosen;
  }

  const composeFlags = (choice: FoundProjectFiles) =>
    pathsOf(choice).flatMap((path) => [
      '--compose',
      relative(resolve(clone.top, clone.prefix), resolve(clone.top, path)),
    ]);
  const forAServer = judged.flatMap(({ choice, isForDevelopment }) => (isForDevelopment ? [] : choice));
  if (!hasDefault) {
    const choiceNames = ranked.map(namesOf).join(', ');
    const reason = `this directory has no compose file or Dockerfile, but the repository has ${choiceNames}`;
    const remedy =
      forAServer[0] === undefined
        ? 'That looks meant for development. Commit a compose.yaml for the server, or name a file with --compose FILE.'
        : `Name the one to run: ${dialogue.commandWith(...composeFlags(forAServer[0]))}`;
    return declined('init-unrecognised', reason, remedy);
  }

  const [best = first] = ranked;
  const offers = forAServer
    .filter((choice) => choice !== best)
    .map((choice) => `If ${namesOf(choice)} is meant for a server, add: ${composeFlags(choice).join(' ')}`);
  const why = best === first ? '' : `, because ${namesOf(first)} looks meant for development`;
  if (why !== '' || offers.length > 0) dialogue.say(`Taking ${namesOf(best)}${why}.`, ...offers);
  return answered(best);
}
