// The server hides what a user has no privilege for, and reports no error. A dump would silently lack it.

/** For each kind of object, the privileges on its database of which any one lets a user list all of them. */
const SHOWN_BY = {
  tables: ['SELECT'],
  triggers: ['TRIGGER'],
  events: ['EVENT'],
  routines: ['EXECUTE', 'ALTER ROUTINE', 'CREATE ROUTINE', 'SHOW_ROUTINE'],
} as const;

/** A grant on all databases or on whole ones. MySQL also lists a `REVOKE`, which takes one out of all. */
const GRANT = /^(GRANT|REVOKE) ([A-Z_, ]+) ON (?:\*|[`"](.+?)[`"])\.\* (?:TO|FROM) /;

export interface HiddenObjects {
  readonly objects: string;
  /** The privilege that would show them. */
  readonly privilege: string;
}

/** What the server may hide of a database. `grants` are the lines of `SHOW GRANTS`, which include the active roles. */
export function hiddenBy(grants: readonly string[], database: string): readonly HiddenObjects[] {
  const held = new Set<string>();
  for (const line of grants) {
    const [, verb, list, pattern] = GRANT.exec(line) ?? [];
    if (list === undefined || (pattern !== undefined && !matches(pattern, database))) continue;
    const named = list === 'ALL PRIVILEGES' ? Object.values(SHOWN_BY).flat() : list.split(/, ?/);
    // Whoever may read the server's own tables sees every routine.
    const privileges = pattern === undefined && named.includes('SELECT') ? [...named, 'SHOW_ROUTINE'] : named;
    for (const privilege of privileges) {
      if (verb === 'GRANT') held.add(privilege);
      else held.delete(privilege);
    }
  }
  return Object.entries(SHOWN_BY)
    .filter(([, privileges]) => !privileges.some((privilege) => held.has(privilege)))
    .map(([objects, [privilege]]) => ({ objects, privilege }));
}

/** A grant names its databases as a pattern of `LIKE`. */
function matches(pattern: string, database: string): boolean {
  const wildcards: Readonly<Record<string, string>> = { '%': '.*', _: '.' };
  const source = pattern.replace(/\\?./g, (part) => wildcards[part] ?? part.slice(-1).replace(/\W/, '\\$&'));
  return new RegExp(`^${source}$`, 'i').test(database);
}
