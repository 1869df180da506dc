// The names by which the page shows an app, and proposes a service for it.

const SPELLINGS = 'with without and AI API CE CI CMS DB MariaDB MCP MySQL PDF PostgreSQL RSS SQLite UI VPN'.split(' ');

/**
 * Reads `nocodb-with-mysql` as “NocoDB with MySQL”. A template has no title but its file's name, so each word takes the
 * capitals that it has in the description.
 */
export function titleOf({ name, description }: Readonly<Record<'name' | 'description', string>>): string {
  const spellings = [...SPELLINGS, ...(description.match(/\b\w+[A-Z]\w*/g) ?? [])];
  const spelled = (word: string): string =>
    spellings.find((one) => one.toLowerCase() === word.toLowerCase()) ?? word.charAt(0).toUpperCase() + word.slice(1);
  return name.split(/[-_]+/).map(spelled).join(' ');
}

export const categoryTitle = (name: string): string => titleOf({ name, description: '' });

const NAME_LIMIT = 28;

/** A valid name for a service of this app that is not among `taken`. */
export function proposedName(app: string, taken: readonly string[]): string {
  const words =
    app
      .toLowerCase()
      .replace(/-with(?:out)?-.*/, '')
      .match(/[a-z\d]+/g) ?? [];
  const base = words.join('-').slice(0, NAME_LIMIT).replace(/-$/, '');
  for (let count = 1; ; count += 1) {
    const name = count === 1 ? base : `${base}-${count}`;
    if (!taken.includes(name)) return name;
  }
}
