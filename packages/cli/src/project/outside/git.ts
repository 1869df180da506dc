// The inputs that Git hides: tracked files whose content here is not the commit's.
import { besideProject } from '@idunn/init';
import { shellLine } from '@idunn/install/shell';
import type { ProjectClone } from '../../edge/project-clone.ts';
import { isSeenByContainers } from './files.ts';
import type { FolderComparison } from './folder.ts';
import type { FolderInput } from './input.ts';

export interface GitInputs {
  readonly inputs: readonly FolderInput[];
  /** The files of Git LFS that the project uses. The commit has only their pointers. */
  readonly usedLfsFiles: readonly string[];
  readonly hasLfsFiles: boolean;
}

/** Takes files out of Git LFS. It needs no `git-lfs`, and changes no earlier commit. */
export function withoutLfs({ typed }: FolderComparison, paths: readonly string[]): string {
  const lines = paths.map((path) => `/${path.replaceAll(/[\\*?[]/g, '\\$&').replaceAll(' ', '[[:space:]]')} -filter`);
  const attributes = shellLine([typed('.gitattributes')]);
  return (
    `${shellLine(['printf', String.raw`\n%s`, ...lines])} >> ${attributes} && git add ${attributes} && ` +
    `${shellLine(['git', 'add', '--renormalize', ...paths.map(typed)])} && git commit -m 'Take files out of LFS'`
  );
}

export async function gitInputs(comparison: FolderComparison, clone: ProjectClone): Promise<GitInputs> {
  const { folder, project, reading, typed, fingerprint } = comparison;
  const { lfs, hidden } = await clone.unlikeCommit();
  const read = [...reading.definitions, ...reading.secretFiles, ...reading.configFiles];
  const others = [...reading.envFiles.map(({ path }) => path), ...reading.builds.map(({ dockerfile }) => dockerfile)];
  const named = new Set([...read, ...others, besideProject(project, '.env')]);
  const isUsed = (path: string): boolean => named.has(path) || isSeenByContainers(comparison, path);

  const inputs = hidden.filter(isUsed).map((path): FolderInput => {
    const show = ['--no-skip-worktree', '--no-assume-unchanged'].map((flag) =>
      shellLine(['git', 'update-index', flag, typed(path)]),
    );
    const command = [...show, shellLine(['git', 'commit', '-m', `Change ${path}`, typed(path)])].join(' && ');
    const warning = `Git was told to overlook your changes of {}, so the server lacks them. To commit them: ${command}`;
    const here = fingerprint(folder.bytes(path) ?? '');
    return { key: `hidden ${path}`, label: path, here, there: null, changes: [], handling: 'name', warning };
  });
  return { inputs, usedLfsFiles: lfs.filter(isUsed), hasLfsFiles: lfs.length > 0 };
}
