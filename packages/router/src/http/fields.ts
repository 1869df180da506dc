import { listOf, trimmed } from './grammar.ts';

/** Carries a nonce that was registered over the control socket. It never reaches a service. */
export const OBSERVE_HEADER = 'idunn-observe';

/** The fields that the router reads or drops. `hop`: meant for one connection only (RFC 9110, 7.6.1). */
const ROLES = {
  connection: 'connection',
  'content-length': 'length',
  'content-type': 'type',
  date: 'date',
  expect: 'expect',
  forwarded: 'forwarded',
  host: 'host',
  [OBSERVE_HEADER]: 'nonce',
  'idunn-rejected': 'rejected',
  'keep-alive': 'hop',
  'proxy-authenticate': 'hop',
  'proxy-authorization': 'hop',
  'proxy-connection': 'hop',
  te: 'hop',
  // The `Trailer` field is dropped, because announcing trailers is optional (RFC 9110, 6.6.2). The trailers are passed
  // on.
  trailer: 'hop',
  'transfer-encoding': 'coding',
  upgrade: 'upgrade',
  'x-forwarded-for': 'forwarded',
  'x-forwarded-host': 'forwarded',
  'x-forwarded-port': 'forwarded',
  'x-forwarded-proto': 'forwarded',
} as const;

type Role = (typeof ROLES)[keyof typeof ROLES];

/** The same names indexed by length, so that most other fields cost one comparison and no new string. */
const BY_LENGTH = Array.from({ length: 32 }, (_, length) =>
  Object.entries(ROLES)
    .filter(([name]) => name.length === length)
    .map(([name, role]) => ({ name, role })),
);

const NO_OPTIONS: readonly string[] = [];
const KEEP_ALIVE: readonly string[] = ['keep-alive'];

/** A field section, read once. Repeated fields are joined to a list (RFC 9110, 5.3). */
export class Fields {
  /** The lines to forward, unchanged, each with its line ending. */
  readonly lines: string;
  /** What `Connection` lists, in lower case. */
  readonly options: readonly string[];
  length: string | null = null;
  coding: string | null = null;
  upgrade: string | null = null;
  host: string | null = null;
  hosts = 0;
  expect: string | null = null;
  nonce: string | null = null;
  forwarded: Map<string, string> | null = null;
  type: string | null = null;
  rejected: string | null = null;
  dated = false;
  #connection: string | null = null;

  /** `text` has passed the grammar. Its fields begin at `from`, and it ends with their empty line. */
  constructor(text: string, from: number, of: 'request' | 'answer') {
    const end = text.length - 2;
    let lines = '';
    let passedFrom = from;
    for (let at = from; at < end;) {
      const colon = text.indexOf(':', at);
      const next = text.indexOf('\n', colon) + 1;
      const known = knownAt(text, at, colon);
      const counts = known !== null && (of === 'request' || known.role !== 'forwarded');
      if (counts && this.#read(known.name, known.role, trimmed(text, colon + 1, next - 2)) === 'drop') {
        lines += text.slice(passedFrom, at);
        passedFrom = next;
      }
      at = next;
    }
    lines += text.slice(passedFrom, end);
    const connection = this.#connection;
    if (connection === null || connection === 'keep-alive') {
      this.options = connection === null ? NO_OPTIONS : KEEP_ALIVE;
      this.lines = lines;
    } else {
      this.options = listOf(connection);
      // Drop the fields that `Connection` names (RFC 9110, 7.6.1), but never `Host`.
      this.lines = without(lines, new Set(this.options.filter((name) => name !== 'host')));
    }
  }

  /** Whether the sender keeps the connection open after this message (RFC 9112, 9.3). */
  persists(minor: 0 | 1): boolean {
    return !this.options.includes('close') && (minor === 1 || this.options.includes('keep-alive'));
  }

  #read(name: string, role: Role, value: string): 'pass' | 'drop' {
    switch (role) {
      case 'host':
        this.host = value;
        this.hosts++;
        return 'pass';
      case 'type':
        this.type = value;
        return 'pass';
      case 'date':
        this.dated = true;
        return 'pass';
      case 'expect':
        this.expect = value;
        return 'pass';
      case 'rejected':
        this.rejected = value;
        return 'pass';
      case 'connection':
        this.#connection = joined(this.#connection, value);
        return 'drop';
      case 'length':
        this.length = joined(this.length, value);
        return 'drop';
      case 'coding':
        this.coding = joined(this.coding, value);
        return 'drop';
      case 'upgrade':
        this.upgrade = joined(this.upgrade, value);
        return 'drop';
      case 'nonce':
        this.nonce = value;
        return 'drop';
      case 'forwarded':
        this.forwarded ??= new Map();
        this.forwarded.set(name, joined(this.forwarded.get(name) ?? null, value));
        return 'drop';
      case 'hop':
        return 'drop';
    }
  }
}

const joined = (before: string | null, value: string): string => (before === null ? value : `${before}, ${value}`);

/**
 * Compares names case-insensitively (RFC 9110, 5.1). In a token, setting bit 0x20 never turns a non-letter into a
 * letter.
 */
function knownAt(text: string, at: number, colon: number): { readonly name: string; readonly role: Role } | null {
  const length = colon - at;
  for (const known of BY_LENGTH[length] ?? []) {
    let same = 0;
    while (same < length && (text.charCodeAt(at + same) | 0x20) === known.name.charCodeAt(same)) same++;
    if (same === length) return known;
  }
  return null;
}

/** The lines without the fields of these names, which are in lower case. */
export const without = (lines: string, names: ReadonlySet<string>): string =>
  lines.replace(/([^:]+):[^\n]*\n/g, (line, name: string) => (names.has(name.toLowerCase()) ? '' : line));
