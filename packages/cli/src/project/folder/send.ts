// Sends a project from a folder without Git to the daemon, as a commit.

import { type Answer, answered, declined } from '@idunn/client';
import { blobIdOf, type FoundProjectFiles, isDockerfile, packSnapshot, pathsOf, projectChoices } from '@idunn/init';
import { messageOf, systemClock } from '@idunn/kernel';
import type { StoredFile } from '@idunn/schemas';
import type { Context } from '../../context.ts';
import type { ProjectClone } from '../../edge/project-clone.ts';
import { someFiles } from '../../render/format.ts';
import { printable } from '../../render/print.ts';
import { AS_DATA } from '../outside/files.ts';
import { type Dialogue, stopped } from '../questions.ts';
import { collectFolder, type FolderContents, isWithin } from './collect.ts';

interface SendOptions {
  /** Set when the files are sent only for a plan, so that a later plain `up` does not deploy this version. */
  readonly preview?: boolean;
  readonly dialogue: Dialogue | null;
  /**
   * The files that `--compose` names, which override the binding's. Only if they are given may the upload replace an
   * edit that was made in the dashboard.
   */
  readonly named?: FoundProjectFiles;
}

/** Sends the project's files as its next commit, unless they are unchanged. Returns the commit. */
export async function sendFolder(
  { environment, client, json }: Context,
  target: string,
  folder: ProjectClone,
  { preview = false, dialogue, named }: SendOptions,
): Promise<Answer<string>> {
  const say = (line: string): void => void (json || environment.err.write(`${printable(line)}\n`));
  const stored = await client.readProject(target);
  if (!stored.ok) return stored;
  const { commit: parent, files: before, namedFiles, isFromPage, texts } = stored.value;
  const project = named ?? (await projectFiles(folder, namedFiles));
  const contents = collect(folder, project, before);
  if (!contents.ok) return contents;
  const { data, envFiles, roots } = contents.value;

  const localFiles = Array.from(contents.value.files, ([path, file]) => ({ path, ...file, id: blobIdOf(file.bytes) }));
  // Keep the stored files of paths that are missing here: a newer compose file may come without the configuration.
  const storedOnly = before.filter(({ path }) => roots.some((root) => !root.exists && isWithin(path, root.path)));
  const files = [...localFiles, ...storedOnly];
  const changed = changedPaths(before, files);
  if (data.length > 0) say(AS_DATA.replace('{}', () => data.join(', ')));
  if (envFiles.length > 0)
    say(`warning: ${envFiles.join(', ')} is not sent. Pass its values as build args or variables.`);
  if (storedOnly.length > 0)
    say(`Not in this folder, and kept as stored: ${someFiles(storedOnly.map(({ path }) => path))}.`);
  if (changed.length === 0) return answered(parent);

  const replacesEdit = isFromPage && !preview && texts.some(({ path }) => changed.includes(path));
  if (replacesEdit && named === undefined) {
    const flags = texts.map(({ path }) => `--compose ${path}`).join(' ');
    const remedy = `Copy the page’s text into this folder. To replace it instead, add: ${flags}`;
    return declined('push-repository-unusable', `${target} was last edited in the page, and differs here`, remedy);
  }

  const otherRoots = roots.filter(({ path }) => !pathsOf(project).includes(path));
  const doubts = [
    ...doubtsAbout(folder, otherRoots, before, changed, preview),
    ...(replacesEdit ? ['This replaces the text that was saved in the page.'] : []),
  ];
  const agreed = await agreeTo(doubts, dialogue);
  if (!agreed.ok) return agreed;

  const storedIds = new Set(before.map(({ id }) => id));
  const { commit, pack } = packSnapshot({
    parent,
    files,
    contents: localFiles.filter(({ id }) => !storedIds.has(id)).map(({ bytes }) => bytes),
    author: 'folder',
    subject: printable(`${before.length === 0 ? 'Add' : 'Change'} ${someFiles(changed)}`),
    atMs: systemClock().wallMs(),
  });
  say(`${before.length === 0 ? 'Sending' : 'Sending the changes of'} ${someFiles(changed)}.`);
  const pushed = await client.push(target, { commit, ...(preview && { preview }) }, pack);
  return pushed.ok ? answered(commit) : pushed;
}

/**
 * What the user should confirm before files are sent. Nobody has chosen these files by committing them, and the compose
 * file may be a stranger's.
 */
function doubtsAbout(
  { top }: ProjectClone,
  roots: FolderContents['roots'],
  before: readonly StoredFile[],
  changed: readonly string[],
  preview: boolean,
): readonly string[] {
  const stored = new Set(before.map(({ path }) => path));
  const added = changed.filter((path) => !stored.has(path));
  // The root `.` always has a stored file, the compose file. Treat it as new anyway, so that each added file counts.
  const isNew = (root: string): boolean => root === '.' || !before.some(({ path }) => isWithin(path, root));
  const newRoots = new Set(
    roots.flatMap(({ path }) => (isNew(path) && added.some((file) => isWithin(file, path)) ? path : [])),
  );

  const isInWritableMount = (path: string): boolean =>
    roots.some((root) => root.isWritable && isWithin(path, root.path));
  const replaced = preview || before.length === 0 ? [] : changed.filter(isInWritableMount);
  const names = newRoots.has('.') ? 'all' : [...newRoots].join(', ');
  return [
    ...(newRoots.size > 0 ? [`The project gets ${names} of ${top}, unencrypted. New: ${someFiles(added)}.`] : []),
    ...(replaced.length > 0 ? [`This replaces what a container may have written to ${someFiles(replaced)}.`] : []),
  ];
}

async function agreeTo(doubts: readonly string[], dialogue: Dialogue | null): Promise<Answer<unknown>> {
  if (doubts.length === 0) return answered(null);
  if (dialogue === null)
    return declined('init-not-written', doubts.join(' '), 'To agree, run idunn up at a terminal, or with --yes.');
  dialogue.say(...doubts);
  const agreed = await dialogue.confirm('Send it?', true);
  return !agreed.ok || agreed.value ? agreed : stopped();
}

async function projectFiles(folder: ProjectClone, named: readonly string[]): Promise<FoundProjectFiles> {
  const dockerfile = named.find(isDockerfile);
  if (dockerfile !== undefined) return { files: [], dockerfile };
  if (named.length > 0) return { files: named };
  return projectChoices(await folder.committed(), '').choices[0] ?? { files: ['compose.yaml'] };
}

function collect(
  { top }: ProjectClone,
  project: FoundProjectFiles,
  sent: readonly StoredFile[],
): Answer<FolderContents> {
  const paths = sent.map(({ path }) => path);
  try {
    return answered(collectFolder(top, project, paths));
  } catch (error) {
    const remedy =
      'Correct that. A .dockerignore keeps files out of a build, and an absolute path mounts the server’s.';
    return declined('compose-invalid', `Idunn cannot send the project in ${top}: ${messageOf(error)}`, remedy);
  }
}

function changedPaths(before: readonly StoredFile[], after: readonly StoredFile[]): readonly string[] {
  const versions = Map.groupBy([...after, ...before], ({ path }) => path);
  return [...versions].flatMap(([path, [first, second]]) =>
    first?.id === second?.id && first?.mode === second?.mode ? [] : path,
  );
}
