import { type Facts, isShell, placeOf, sources } from '../facts.ts';

/** A variable that the program reads, where it reads it, and its default value. */
export interface ReadVariable {
  readonly name: string;
  readonly where: string;
  readonly fallback: string | null;
  readonly purpose: Purpose;
}

const NAME = '([A-Za-z_][A-Za-z0-9_]*)';
const FALLBACK = `(?:\\s*(?:\\?\\?|\\|\\|)\\s*["'\`]([^"'\`\\n]*)["'\`])?`;
const READS: readonly RegExp[] = [
  new RegExp(`\\bprocess\\.env\\.${NAME}${FALLBACK}`, 'g'),
  new RegExp(`\\bprocess\\.env\\[["']${NAME}["']\\]${FALLBACK}`, 'g'),
  new RegExp(`\\bos\\.environ\\[["']${NAME}["']\\]`, 'g'),
  new RegExp(
    `\\b(?:os\\.environ\\.get|os\\.getenv|environ\\.get|getenv)\\(\\s*["']${NAME}["'](?:\\s*,\\s*["']([^"'\\n]*)["'])?`,
    'g',
  ),
  new RegExp(`\\bos\\.(?:Getenv|LookupEnv)\\("${NAME}"\\)`, 'g'),
  new RegExp(`\\benv::var(?:_os)?\\("${NAME}"\\)`, 'g'),
  new RegExp(`\\bBun\\.env\\.${NAME}${FALLBACK}`, 'g'),
  new RegExp(`\\bSystem\\.getenv\\("${NAME}"\\)`, 'g'),
  new RegExp(`\\bENV(?:\\.fetch\\(|\\[)["']${NAME}["'](?:\\s*,\\s*["']([^"'\\n]*)["'])?`, 'g'),
];
/** The variables that a shell script needs, recognized by names that show their purpose. */
const IN_SHELL: readonly RegExp[] = [
  /\$\{?((?:[A-Z]+_)*(?:PORT|HOST))\b(?::?-([^}]*))?/g,
  /\$\{?((?:[A-Z]+_)*(?:DATABASE|DB|SQLITE)_(?:PATH|FILE|URL))\b(?::?-([^}]*))?/g,
  /\$\{?((?:[A-Z]+_)*(?:DATA|STATE|STORAGE|UPLOADS?)_DIR)\b(?::?-([^}]*))?/g,
];
/** `const { PORT, DATABASE_PATH = 'x' } = process.env` */
const TAKEN_APART = /\{([^{}]*)\}\s*=\s*process\.env\b/g;

/** The rest of a statement, over continued lines, up to a SQLite address that is its default. */
const SQLITE_DEFAULT =
  /^(?:[^\n;]|(?<=(?:[\\(,]|\bor|\|\||\?\?)\r?)\n)*?(?:\bor|\|\||\?\?|,)[\s\\]*f?["'`](sqlite(?:\+\w+)?:[^"'`\n]*)/;

/**
 * Every environment variable that the sources read, once each, with its first location. Without `withScripts`, shell
 * scripts are ignored, because they then only install or develop the program.
 */
export function readVariables(facts: Facts, withScripts = true): readonly ReadVariable[] {
  const found = new Map<string, ReadVariable>();
  const add = (name: string, where: string, fallback: string | null): void => {
    const known = found.get(name);
    if (known === undefined) found.set(name, { name, where, fallback, purpose: purposeOf(name) });
    else if (known.fallback === null && fallback !== null) found.set(name, { ...known, fallback });
  };
  for (const source of sources(facts)) {
    const { path, text } = source;
    if (!withScripts && isShell(source)) continue;
    for (const pattern of isShell(source) ? IN_SHELL : READS) {
      for (const { 1: name = '', 2: fallback = null, index } of text.matchAll(pattern)) {
        const later = purposeOf(name) === 'state-url' && !fallback ? SQLITE_DEFAULT.exec(text.slice(index)) : null;
        add(name, placeOf(path, text, index), later?.[1] ?? fallback);
      }
    }
    for (const match of text.matchAll(TAKEN_APART)) {
      for (const part of (match[1] ?? '').split(',')) {
        const [, name, fallback] =
          /^\s*([A-Za-z_]\w*)(?:\s*:\s*\w+)?(?:\s*=\s*["'`]?([^"'`]*)["'`]?)?\s*$/.exec(part) ?? [];
        if (name !== undefined) add(name, placeOf(path, text, match.index), fallback ?? null);
      }
    }
  }
  return [...found.values()].filter(({ name }) => !name.startsWith('IDUNN_'));
}

/** What a variable is for, by its name. */
export type Purpose =
  | 'port'
  | 'host'
  | 'state-path'
  | 'state-root'
  | 'state-file'
  | 'state-url'
  | 'secret'
  | 'known'
  | 'other';

/** The address of a server that the program connects to. */
const OF_A_SERVER = /(?:^|_)(?:DB|DATABASE|SQL|PG|POSTGRES(?:QL)?|MYSQL|MONGO(?:DB)?|REDIS|SMTP|E?MAIL)_(?:HOST|PORT)$/;
/** A flag, or an address that the program does not listen on. */
const NOT_TO_LISTEN =
  /(?:^|_)(?:USE|FORWARDED|PROXY|ALLOWED|TRUSTED|PUBLIC|EXTERNAL|REMOTE|UPSTREAM|ASSET|CDN)_(?:\w+_)?(?:HOST|PORT)$/;
/** A setting that concerns a secret but is not one. */
const ABOUT_A_SECRET = /_(?:ENDPOINT|TTL|LIFETIME|EXPIRY|EXPIRES_IN|TIMEOUT|LENGTH|ALGORITHM|ENABLED)$/;

export function purposeOf(name: string): Purpose {
  const upper = name.toUpperCase();
  if ([OF_A_SERVER, NOT_TO_LISTEN, ABOUT_A_SECRET].some((one) => one.test(upper))) return 'other';
  if (/^(?:[A-Z]+_)*PORT$/.test(upper)) return 'port';
  if (/^(?:(?:[A-Z]+_)*HOST|BIND(?:_ADDRESS)?|LISTEN_ADDRESS)$/.test(upper)) return 'host';
  if (/(?:^|_)(?:DATABASE|DB|SQLITE)_URL$/.test(upper)) return 'state-url';
  if (/(?:^|_)(?:DATABASE|DB|SQLITE)(?:_?(?:PATH|FILE|FILENAME|NAME))?$/.test(upper)) return 'state-path';
  if (/(?:^|_)(?:DATA|STATE|STORAGE|UPLOADS?)_?(?:DIR|DIRECTORY|PATH|ROOT)$/.test(upper)) return 'state-root';
  if (/(?:^|_)(?:DATA|STATE|STORAGE|STORE)_?(?:FILE|FILENAME)$/.test(upper)) return 'state-file';
  if (/SECRET|TOKEN|PASSWORD|PASSWD|API_?KEY|PRIVATE_?KEY|CREDENTIAL/.test(upper)) return 'secret';
  return KNOWN.has(upper) ? 'known' : 'other';
}

/** Variables that Idunn sets itself, or that a program can do without. */
const KNOWN: ReadonlySet<string> = new Set([
  'NODE_ENV',
  'NODE_OPTIONS',
  'PYTHONPATH',
  'PYTHONUNBUFFERED',
  'PATH',
  'HOME',
  'USER',
  'TZ',
  'LANG',
  'CI',
  'NO_COLOR',
  'TMPDIR',
]);
