/**
 * What stands at a place of the surface: a word (`string`, `'up'`, `flag`, an exported type such as `kernel.Refusal`),
 * alternatives, or what is inside by its step. A step that ends in `?` may be left out; `(1)` is an argument, `()` what
 * a call answers, `[]` what a list holds.
 */
export type Tree = string | readonly Tree[] | { readonly [step: string]: Tree };

export type Inside = Exclude<Tree, string | readonly Tree[]>;
export const isInside = (tree: Tree): tree is Inside => typeof tree === 'object' && !Array.isArray(tree);

/** What users rely on, by its name. */
export type Entries = Readonly<Record<string, Tree>>;
export interface Surface {
  /** Types that can be imported, with the named schemas of the API; and the rest that can be imported. */
  readonly types: Entries;
  readonly values: Entries;
  /** The names that each of the other packages exports. */
  readonly exports: Entries;
  /** What `--json` prints, by `schema`. */
  readonly documents: Entries;
  /** Signed documents, and all others that the docs name. */
  readonly formats: Entries;
  readonly commands: Entries;
  /** The routes as the daemon's sources declare them. */
  readonly routes: Entries;
  /** What each route takes and answers, by the OpenAPI document. */
  readonly requests: Entries;
  readonly answers: Entries;
  /** The routes and commands that are open to a tenant, to the page, and through `--host`. */
  readonly permits: Entries;
  /** The files that people write. */
  readonly files: Entries;
  /** Error codes, incidents and exit codes. */
  readonly codes: Entries;
  readonly metrics: Entries;
}

/** What can stand at a place, one by one. */
export function alternativesOf(tree: Tree): readonly (string | Inside)[] {
  if (typeof tree === 'string') return tree.split(' | ');
  return isInside(tree) ? [tree] : tree.flatMap(alternativesOf);
}

/**
 * One of several, each once, in an order that does not depend on where it was found. Words are joined, `'a' | 'b'`, up
 * to some hundred characters a line.
 */
export function oneOf(several: readonly Tree[]): Tree {
  const all = several.flatMap(alternativesOf);
  const words = [...new Set(all.filter((one) => typeof one === 'string'))].toSorted().join(' | ');
  const inside = new Map(all.filter(isInside).map((one) => [JSON.stringify(one), one]));
  const sorted = [...inside].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one);
  const lines: readonly Tree[] = [...(words.match(/[^ |](?:.{0,98}[^ |])?(?= \| |$)/g) ?? []), ...sorted];
  return lines.length === 1 ? (lines[0] ?? []) : lines;
}
