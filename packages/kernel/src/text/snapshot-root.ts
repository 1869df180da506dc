/** The empty commit from which all commits of a project without a repository descend. Bindings hold this id. */
export const SNAPSHOT_ROOT = '75295359534bde8e7886f6b9ee72bd945837747d';
