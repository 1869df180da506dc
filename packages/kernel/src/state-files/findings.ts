import { MARKS } from '../messages/index.ts';

export const LOSS_KINDS = ['odd-name', 'changing', 'unreadable', 'damaged'] as const;
export type LossKind = (typeof LOSS_KINDS)[number];

/** The ways in which a file of a store can be missing from a copy, or wrong in it. */
export const LOSSES: Readonly<Record<LossKind, string>> = {
  'odd-name': `${MARKS.leftOut}: its name is not UTF-8`,
  changing: 'kept changing while it was copied',
  unreadable: 'is copied by its bytes: SQLite cannot read it',
  damaged: 'is a damaged database',
};

const LINK_OUT = 'is a link out of the stores: the link is kept, but not what it leads to';

/** What a copy does not keep, though it has every byte of its stores. */
export const OMISSIONS = {
  undeclared: `${MARKS.leftOut}: ${MARKS.undeclared}`,
  linkOut: LINK_OUT,
  linkToData: `${LINK_OUT}, ${MARKS.linkToData}`,
  hardLink: 'is a hard link: it comes back as a file of its own',
  special: `${MARKS.leftOut}: it is a socket, fifo or device`,
  setId: 'comes back without its setuid, setgid or sticky bit',
} as const;

/** Warnings about a copy that is nevertheless exact. */
export const WARNINGS = {
  doubtful: 'has content that Idunn’s SQLite cannot confirm; check it with the program’s own',
  damaged: 'is a SQLite file that was damaged before; it is copied as it is',
} as const;

/** Limits on the paths listed per kind of finding: their number and length. The rest are only counted. */
const NAMED_LIMIT = 10;
const PATH_CHARACTERS = 300;

export interface CopyFinding<Kind> {
  readonly kind: Kind;
  /** A path, followed by the description of the kind. */
  readonly text: string;
}

/** Collects findings by their kind, so that many of one kind never hide another. */
export class CopyFindings<Kind extends string = string> {
  readonly #kinds = new Map<Kind, { readonly named: string[]; count: number }>();
  readonly #words: Readonly<Record<Kind, string>> | undefined;

  /** Without `words`, a kind is its own description. */
  constructor(words?: Readonly<Record<Kind, string>>) {
    this.#words = words;
  }

  add(path: string, kind: Kind, detail?: string): void {
    const found = this.#kinds.get(kind) ?? { named: [], count: 0 };
    this.#kinds.set(kind, found);
    found.count += 1;
    if (found.count <= NAMED_LIMIT) found.named.push(`${cut(path)}${detail === undefined ? '' : ` (${cut(detail)})`}`);
  }

  get all(): readonly CopyFinding<Kind>[] {
    return [...this.#kinds].flatMap(([kind, { named, count }]) =>
      [...named, ...(count > named.length ? [`each of ${count - named.length} more`] : [])].map((what) => ({
        kind,
        text: `${what} ${this.#words?.[kind] ?? kind}`,
      })),
    );
  }

  get texts(): readonly string[] {
    return this.all.map(({ text }) => text);
  }
}

const cut = (text: string): string =>
  text.length > PATH_CHARACTERS ? `${text.slice(0, PATH_CHARACTERS).toWellFormed()}…` : text;

/** The findings of one copy of a state. */
export interface CopyReport {
  readonly losses: CopyFindings<LossKind>;
  readonly omissions: CopyFindings;
  readonly warnings: CopyFindings;
  /** The data directories of database servers, which a file copy cannot snapshot while the server runs. */
  readonly servers: CopyFindings;
}

export const newReport = (): CopyReport => ({
  losses: new CopyFindings(LOSSES),
  omissions: new CopyFindings(),
  warnings: new CopyFindings(),
  servers: new CopyFindings(),
});
