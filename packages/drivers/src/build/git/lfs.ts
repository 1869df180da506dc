/** Maximum size of a file that git-lfs treats as a pointer. */
export const LFS_POINTER_LIMIT_BYTES = 1_024;

const POINTER =
  /^version https:\/\/(?:git-lfs|hawser)\.github\.com\/spec\/v1\r?\n(?:[^\n]+\n)*oid sha256:[0-9a-f]{64}\r?\n/;

/**
 * True if the file is a git-lfs pointer, by the format in its docs/spec.md. Attributes are ignored, because a pointer
 * is a pointer without them too.
 */
export const isLfsPointer = (bytes: Buffer): boolean =>
  bytes.length <= LFS_POINTER_LIMIT_BYTES && POINTER.test(bytes.toString('latin1'));
