// What the cases share. This file has no cases of its own.
import type { App, Site } from '../app.ts';
import type { BrokenUpgrade } from '../broken-upgrade.ts';
import type { Visitor } from '../visitor.ts';

export const PYTHON_PACKAGES = '/opt/python/lib/python3.11/site-packages';

export const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;

/** An image that edits its own files before any command. A layer cannot, because its script does not see them. */
export function patched(sedScripts: Readonly<Record<string, string>>): NonNullable<BrokenUpgrade['config']> {
  const edits = Object.entries(sedScripts).map(([path, script]) => `sed -i ${quoted(script)} ${path}`);
  return { Entrypoint: ['sh', '-ec', [...edits, 'exec "$@"'].join('\n'), 'sh'] };
}

export async function loggedIn(app: App, site: Site): Promise<Visitor> {
  const user = site.visitor();
  await app.logIn(user);
  return user;
}

export async function statusOf(visitor: Visitor, path: string): Promise<number> {
  return (await visitor.fetch(path)).status;
}
