import { posix } from 'node:path';
import { type Purpose, purposeOf } from '@idunn/schemas/variable-names';
import { type Facts, isShell, placeOf, sources } from '../facts.ts';
import { goModuleOf, nameOf } from './manifest.ts';

/** A variable that the program reads, where it reads it, and its default value. */
export interface ReadVariable {
  readonly name: string;
  readonly where: string;
  readonly fallback: string | null;
  readonly purpose: Purpose;
  /** Whether the program does not load without it, or reads it only for an optional feature. Omitted if unknown. */
  readonly need?: 'required' | 'conditional' | undefined;
}

const NAME = '([A-Za-z_][A-Za-z0-9_]*)';
const FALLBACK = `(?:\\s*(?:\\?\\?|\\|\\|)\\s*["'\`]([^"'\`\\n]*)["'\`])?`;
const DEFAULT = `(?:\\s*,\\s*(?:default\\s*=\\s*)?(?:["']\\w*["'] if .{1,80} else )?["']([^"'\\n]*)["'])?`;
const READS: readonly RegExp[] = [
  new RegExp(`\\b(?:process|Bun)\\.env\\.${NAME}\\b(?!\\()${FALLBACK}`, 'g'),
  new RegExp(`\\benv\\.([A-Z][A-Z0-9_]+)\\b${FALLBACK}`, 'g'),
  new RegExp(`\\b(?:env|environ|ENV)\\[["']${NAME}["']\\](?!\\s*=[^=])${FALLBACK}`, 'g'),
  // Each language's own call, and the helpers that libraries and apps name after it.
  new RegExp(
    `\\b(?:\\w*(?:[Ee]nv|ENV)\\w*(?:\\.(?!set)\\w+|::var\\w*)?|config)\\(\\s*["']([A-Z][A-Z0-9_]+)["']${DEFAULT}`,
    'g',
  ),
];
/** The variables that a shell script needs, recognized by names that show their purpose. */
const IN_SHELL: readonly RegExp[] = [
  /\$\{?((?:[A-Z]+_)*(?:PORT|HOST))\b(?::?-([^}]*))?/g,
  /\$\{?((?:[A-Z]+_)*(?:DATABASE|DB|SQLITE)_(?:PATH|FILE|URL))\b(?::?-([^}]*))?/g,
  /\$\{?((?:[A-Z]+_)*(?:DATA|STATE|STORAGE|UPLOADS?)_DIR)\b(?::?-([^}]*))?/g,
];
/** `const { PORT, DATABASE_PATH = 'x' } = process.env` */
const DESTRUCTURING = /\{([^{}]*)\}\s*=\s*process\.env\b/g;

/** Captures a SQLite URL that is given as a default later in the statement, which may span several lines. */
const SQLITE_DEFAULT =
  /^(?:[^\n;]|(?<=(?:[\\(,]|\bor|\|\||\?\?)\r?)\n)*?(?:\bor|\|\||\?\?|,)[\s\\]*f?["'`](sqlite(?:\+\w+)?:[^"'`\n]*)/;

/** A class of pydantic-settings, and one of its fields. */
const SETTINGS_CLASS = /^class \w+\(.*BaseSettings.*\):\r?\n((?:[ \t].*\n|\r?\n)*)/gm;
const FIELD =
  /^ {4}(\w+): ([^=\n#]+)(=\s*(?:(?:(?:Field|SecretStr|\w+(?:Dsn|Url))\((?:default=)?)?f?["']([^"'\n]*))?)?/gm;

/** Matches the tag of a required field in Go. Files that use a prefix are skipped, as the name is incomplete there. */
const REQUIRED_TAG = /\benv:"([A-Z]\w+),(?:required|notEmpty)"(?!.*[dD]efault)/g;

/** Every environment variable that the sources read, once each, with its first location. */
export function readVariables(facts: Facts, withScripts = true): readonly ReadVariable[] {
  const variables = new Map<string, ReadVariable>();
  const appPrefix = ownPrefix(facts);
  for (const source of sources(facts)) {
    const { path, text } = source;
    if (!withScripts && isShell(source)) continue;
    const add = (name: string, index: number, written: string | null = null, need?: ReadVariable['need']): void => {
      const known = variables.get(name);
      const sqlite = purposeOf(name) === 'state-url' && !written ? SQLITE_DEFAULT.exec(text.slice(index)) : null;
      const fallback = known?.fallback ?? sqlite?.[1] ?? written;
      const line = text.slice(text.lastIndexOf('\n', index) + 1).split('\n', 1)[0] ?? '';
      // Skip comments, and Ruby's lower-case `env`, which is the request and not the environment.
      if (/^\s*(?:#|\/\/)/.test(line) || (path.endsWith('.rb') && text.startsWith('env[', index))) return;
      const purpose = confirmedPurpose(name.toUpperCase().replace(appPrefix, ''), fallback, line);
      variables.set(name, {
        name,
        where: known?.where ?? placeOf(path, text, index),
        fallback,
        purpose: purpose === 'other' ? (known?.purpose ?? purpose) : purpose,
        need: known?.need === 'required' ? known.need : need,
      });
    };

    for (const pattern of isShell(source) ? IN_SHELL : READS) {
      for (const { 1: name = '', 2: fallback, index } of text.matchAll(pattern))
        add(name, index, fallback, path.endsWith('.py') ? needInPython(name, text, index) : undefined);
    }
    for (const { 1: name = '', index } of /envPrefix:|[ ,]prefix=/.test(text) ? [] : text.matchAll(REQUIRED_TAG))
      add(name, index, null, 'required');

    for (const { 1: body = '', index } of text.matchAll(SETTINGS_CLASS)) {
      const prefix = /\benv_prefix\s*=\s*["'](\w+)/.exec(body)?.[1] ?? '';
      for (const { 1: name = '', 2: type = '', 3: assigned, 4: fallback } of body.matchAll(FIELD)) {
        if (name === 'model_config' || /Settings|Config|ClassVar/.test(type)) continue;
        const isRequired = assigned === undefined && !/None|Optional/.test(type);
        add(`${prefix}${name}`.toUpperCase(), index, fallback, isRequired ? 'required' : undefined);
      }
    }

    for (const { 1: parts = '', index } of text.matchAll(DESTRUCTURING)) {
      for (const part of parts.split(',')) {
        const [, name, fallback] =
          /^\s*([A-Za-z_]\w*)(?:\s*:\s*\w+)?(?:\s*=\s*["'`]?([^"'`]*)["'`]?)?\s*$/.exec(part) ?? [];
        if (name !== undefined) add(name, index, fallback);
      }
    }
  }
  return [...variables.values()].filter(({ name }) => !/^(?:IDUNN|TEST(?:ING)?)_/.test(name));
}

/**
 * A variable is `required` if a Python module reads it while loading, without a default or a condition. It is
 * `conditional` under a top-level `if`, and otherwise its need is unknown.
 */
function needInPython(name: string, text: string, index: number): ReadVariable['need'] {
  const start = [...text.slice(0, index + 1).matchAll(/^\w/gm)].at(-1)?.index ?? 0;
  const statement = text.slice(start, index) + text.slice(index).split('\n', 1)[0];
  if (/^(?:el)?if\b/.test(statement)) return 'conditional';
  const isPlain = /^(?:environ\[|(?:env(?:\.\w+)?|config)\(\s*["']\w+["']\s*\))/.test(text.slice(index));
  // The app's own helper, or a scheme of django-environ, may have a default.
  const defaults = new RegExp(`\\bdef (?:env|config)\\(|\\b${name}\\s*=\\s*\\(|setdefault\\(\\s*["']${name}["']`);
  const isGuarded = /\b(?:if|else|try|except|def|lambda|for|or)\b|#.*\benv/.test(statement);
  return isPlain && !isGuarded && !defaults.test(text) ? 'required' : undefined;
}

/** Matches the prefix of a variable that is about the app itself: its name, or its framework's. */
export function ownPrefix(facts: Facts): RegExp {
  const module = goModuleOf(facts)?.replace(/\/v\d+$|\.\w+(?:\/v\d+)?$/, '');
  const names = [nameOf(facts), module ?? '', facts.repository].map((name) =>
    posix
      .basename(name)
      .toUpperCase()
      .replaceAll(/[^A-Z0-9]+/g, '_'),
  );
  return new RegExp(`^(?:${[...names, 'APP', 'DJANGO', 'FLASK', 'NUXT'].join('|')})_`);
}

const SQLITE_FILE = /^(?!\w+:)[^\n]*\w\.(?:db|sqlite3?)$/;
const NAMES_DATABASE = /^(?:(?:CACHE|SESSIONS?|QUEUE)_)?(?:DB|DATABASE)_?(?:PATH|FILE(?:NAME)?)$|SQLITE/;
const OPENS_DATABASE = /sqlite|Database(?:Sync)?\(/;

/**
 * Decides what a variable is for. A name such as `STATSD_HOST` or `DB` may mean anything. It counts as the program's
 * own address or file only if the name is unambiguous, or if the default or the line of code confirms that.
 */
function confirmedPurpose(name: string, fallback: string | null, line: string): Purpose {
  const purpose = purposeOf(name);
  if (purpose.startsWith('state-') && /^(?:true|false|yes|no|on|off|\d+)$/i.test(fallback ?? '')) return 'other';
  if (SQLITE_FILE.test(fallback ?? '')) return purpose === 'state-url' ? purpose : 'state-path';
  const listens =
    /^(?:(?:HTTP|SERVER|WEB|LISTEN|BIND)_)?(?:PORT|HOST|ADDRESS)$|^BIND$/.test(name) || /listen/i.test(line);
  if (purpose === 'port') return listens ? purpose : 'other';
  if (purpose === 'host') return listens && /^(?:localhost|[\d.:]*)$/.test(fallback ?? '') ? purpose : 'other';
  if (purpose === 'state-path') return NAMES_DATABASE.test(name) || OPENS_DATABASE.test(line) ? purpose : 'other';
  if (purpose === 'state-url')
    return /^(?:SQLALCHEMY_|SQLITE_)?[A-Z]+_UR[LI]$/.test(name) || fallback?.includes('sqlite') ? purpose : 'other';
  return purpose.startsWith('state-') && /^(?:S3|AWS|GCS|AZURE|GEO)/.test(name) ? 'other' : purpose;
}

export { purposeOf };
