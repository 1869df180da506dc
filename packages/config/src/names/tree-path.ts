/** The stage's own path is prepended, and the system allows 4,096 bytes in total. */
const PATH_LIMIT_BYTES = 2_048;
/** The longest name that Linux file systems allow. */
const NAME_LIMIT_BYTES = 255;

/** Why a path of a tree cannot be written below a stage; `null` when it can. */
export function unsafePath(path: string): string | null {
  if (path.length === 0) return 'it is empty';
  if (Buffer.byteLength(path) > PATH_LIMIT_BYTES) return `it is longer than ${PATH_LIMIT_BYTES} bytes`;
  if (!path.isWellFormed() || path.includes('\uFFFD')) return 'it is not valid UTF-8';
  if (/\p{Cc}/u.test(path)) return 'it holds control characters';
  for (const name of path.split('/')) {
    if (name === '' || name === '.' || name === '..') return 'it does not stay inside the tree';
    if (Buffer.byteLength(name) > NAME_LIMIT_BYTES) return `it holds a name longer than ${NAME_LIMIT_BYTES} bytes`;
    if (namesGitData(name)) return 'it names git data';
  }
  return null;
}

/**
 * Folds a name as the most lenient file system would: lower case, composed, and without invisible code points. Two
 * names in one directory that fold to the same text are the same file on some system.
 */
export const foldedName = (name: string): string =>
  name
    .replace(/\p{Default_Ignorable_Code_Point}/gu, '')
    .normalize('NFC')
    .toLowerCase()
    .normalize('NFC');

/**
 * Matches every name that some file system treats as `.git`: folded (HFS+), followed by dots, spaces, a stream or a
 * backslash, or as a short name (NTFS). The rules are a superset of Git's own `is_hfs_dotgit` and `is_ntfs_dotgit`.
 */
const namesGitData = (name: string): boolean =>
  name.split('\\').some((part) => {
    const [plain = ''] = foldedName(part).split(':');
    return /^(?:\.git|git~1)[ .]*$/.test(plain);
  });
