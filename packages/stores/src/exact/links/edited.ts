import { PROJECT_NAMES } from '../../backups/paths/names.ts';

const NAMED_FILES = 5;

/** Names the first few files. `paths` are as an archive has them. */
export function nameFiles(paths: readonly string[]): string {
  const names = paths.slice(0, NAMED_FILES).map((path) => PROJECT_NAMES.nameOf(path));
  return names.join(', ') + (paths.length > NAMED_FILES ? ` and ${paths.length - NAMED_FILES} more` : '');
}

/** Tells of hard-linked files that a backup cannot bring back. */
export function editedWarnings(paths: readonly string[]): readonly string[] {
  if (paths.length === 0) return [];
  return [
    `Linked files of this backup were changed in place since: ${nameFiles(paths)}. ` +
      'It has only their later content. Look for the earlier one in an off-site backup.',
  ];
}
