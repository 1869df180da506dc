import type { Mark } from '@idunn/region';

/**
 * A database is represented by its last commit, which links to all earlier ones. It is immutable, so a copy costs
 * nothing.
 */
export interface Commit {
  readonly before: Commit | null;
  readonly length: number;
  readonly mark: Mark | null;
  /** The number of migrations that the data has had. A fraction means that a migration is unfinished. */
  readonly schema: number;
}

export const committed = (before: Commit | null, mark: Mark | null = before?.mark ?? null): Commit => ({
  before,
  length: (before?.length ?? 0) + 1,
  mark,
  schema: before?.schema ?? 0,
});

/** The database as it was when it had `length` commits. */
export function asOf(data: Commit | null, length: number): Commit | null {
  let current = data;
  while (current !== null && current.length > length) current = current.before;
  return current;
}

export const holds = (data: Commit | null, commit: Commit): boolean => asOf(data, commit.length) === commit;

/** Every commit of a database. */
export function commitsOf(data: Commit | null): ReadonlySet<Commit> {
  const commits = new Set<Commit>();
  for (let current = data; current !== null; current = current.before) commits.add(current);
  return commits;
}
