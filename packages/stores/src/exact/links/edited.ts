import { PROJECT_NAMES } from '../../backups/paths/names.ts';

const NAMED_FILES = 5;

/** Tells of hard-linked files that a backup cannot bring back. `paths` are as an archive has them. */
export function editedWarnings(paths: readonly string[]): readonly string[] {
  if (paths.length === 0) return [];
  const names = paths
    .slice(0, NAMED_FILES)
    .map((path) => PROJECT_NAMES.nameOf(path))
    .join(', ');
  const more = paths.length > NAMED_FILES ? ` and ${paths.length - NAMED_FILES} more` : '';
  return [
    `Linked files of this backup were changed in place since: ${names}${more}. ` +
      'It has only their later content. Look for the earlier one in an off-site backup.',
  ];
}
