/** What a copy lacks of a file of its stores, or may hold wrongly. A flaw is a path followed by one of these. */
export const LOSSES = {
  oddName: 'is left out: its name is not UTF-8',
  changing: 'kept changing while it was copied',
  unreadable: 'is copied by its bytes: SQLite cannot read it',
  damaged: 'is a damaged database',
} as const;

/** What a copy does not keep, though it has every byte of its stores. */
export const OMISSIONS = {
  undeclared: 'is left out: the recipe does not declare it as a store',
  linkOut: 'is a link out of the stores: the link is kept, but not what it leads to',
  hardLink: 'is a hard link: it comes back as a file of its own',
  special: 'is left out: it is a socket, fifo or device',
  setId: 'comes back without its setuid, setgid or sticky bit',
} as const;

/** The copy is exact, and a person should know this of it. */
export const WARNINGS = {
  doubtful: 'is copied whole, but Idunn’s SQLite cannot confirm its content; check it with the program’s own',
  damaged: 'is a SQLite file that was damaged before; it is copied as it is',
} as const;

/** So many paths are named for each kind of finding, each in so many characters. The others are counted. */
const NAMED_LIMIT = 10;
const PATH_CHARACTERS = 300;

/** Collects findings by their kind, so that many of one kind never hide another. */
export class CopyFindings {
  readonly #kinds = new Map<string, { readonly named: string[]; count: number }>();

  add(path: string, kind: string, detail?: string): void {
    const found = this.#kinds.get(kind) ?? { named: [], count: 0 };
    this.#kinds.set(kind, found);
    found.count += 1;
    if (found.count > NAMED_LIMIT) return;
    found.named.push(`${cut(path)}${detail === undefined ? '' : ` (${cut(detail)})`} ${kind}`);
  }

  /** Each ends with its kind. */
  get texts(): readonly string[] {
    return [...this.#kinds].flatMap(([kind, { named, count }]) =>
      count > named.length ? [...named, `each of ${count - named.length} more ${kind}`] : named,
    );
  }
}

const cut = (text: string): string =>
  text.length > PATH_CHARACTERS ? `${text.slice(0, PATH_CHARACTERS).toWellFormed()}…` : text;

export const isOmission = (flaw: string): boolean => Object.values(OMISSIONS).some((kind) => flaw.endsWith(kind));

/** All that a copy finds. */
export interface CopyReport {
  readonly flaws: CopyFindings;
  readonly warnings: CopyFindings;
  /** Directories of databases that no file copy gets at one instant while their server runs. */
  readonly servers: CopyFindings;
}

export const newReport = (): CopyReport => ({
  flaws: new CopyFindings(),
  warnings: new CopyFindings(),
  servers: new CopyFindings(),
});
