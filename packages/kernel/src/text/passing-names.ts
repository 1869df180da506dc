// Tells by its name whether a table or a folder holds data that an app may rightly delete. In doubt, it is lasting:
// a wrong guess here loses data unasked, and the opposite one costs a question.

const setOf = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/).flatMap((one) => [one, `${one}s`]));

/** One of these words is enough, wherever it stands in the name. */
const TRANSIENT = setOf('cache cached celery fts huey nonce oban outbox qrtz queue queued throttle thumbnail tmp');
/** Passing alone, or with technical words. `user_sessions` are logins, but `therapy_sessions` are not. */
const MACHINERY = setOf('attempt challenge index indexe lock search session temp token');
/** The words that may stand beside those. */
const TECHNICAL = setOf(`admin app auth csrf data database db django email express failed flask full http index indexe
  login oauth password php refresh reset search session spring store text user verification web`);
/** Jobs and logs are often an app's very content, so they need a word that says otherwise. */
const BACKGROUND = /^(?:(?:background|cron|delayed|failed|good|scheduled) (?:job|task)|(?:debug|error|request) log)s?$/;
/** What migration tools and frameworks write into every new database. */
const BOOKKEEPING =
  /migrat|changelog|(?:^|_)(?:schema|version|alembic|seq(?:uence)?|permission|content_?type)s?(?:_|$)/i;
/** A folder whose name ends in one of these holds what a program makes or installs. */
const GENERATED = setOf(
  'build compiled dist generated index indexe indexer indice npm preview staticfile thumb vendor venv',
);
/** These make a folder passing only if they are its whole name. */
const HOUSEKEEPING = setOf('log run trash');
/** A folder whose name ends in one of these holds users' data in some apps, and a program's own files in others. */
const MIXED = { static: setOf('static'), plugins: setOf('plugin'), backups: setOf('backup bak') } as const;
/** These words say nothing about a folder's content. */
const FILLER = setOf('data dir file vol volume');
/** A longer first word may be part of what the table is about. */
const PREFIX_CHARACTERS = 2;

export const wordsOf = (name: string): readonly string[] =>
  name
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_')
    .toLowerCase()
    .split(/[^\p{L}\d]+/u)
    .filter(Boolean);

const isTransient = (words: readonly string[]): boolean =>
  words.some((word) => TRANSIENT.has(word)) ||
  BACKGROUND.test(words.join(' ')) ||
  (words.some((word) => MACHINERY.has(word)) && words.every((word) => MACHINERY.has(word) || TECHNICAL.has(word)));

export const isBookkeeping = (table: string): boolean => BOOKKEEPING.test(table);

/** `tables` are all those of its database. They show a common prefix, such as `phpbb_`. */
export function isPassingTable(table: string, tables: readonly string[]): boolean {
  const words = wordsOf(table);
  const [first = '', ...rest] = words;
  if (isTransient(words)) return true;
  // Laravel calls its queue `jobs`.
  if (table === 'jobs') return tables.includes('failed_jobs');
  if (!isTransient(rest)) return false;
  const alike = tables.filter((other) => other !== table && wordsOf(other)[0] === first);
  return first.length <= PREFIX_CHARACTERS || 2 * alike.length >= tables.length;
}

export type MixedFolder = keyof typeof MIXED;

/** The kind of the outermost folder on this path that may hold both users' data and a program's own files. */
export function mixedFolderOn(path: readonly string[]): MixedFolder | undefined {
  const kinds = Object.keys(MIXED) as MixedFolder[];
  const lastWords = path.map((folder) => wordsOf(folder).findLast((word) => !FILLER.has(word)) ?? '');
  return lastWords.flatMap((word) => kinds.filter((kind) => MIXED[kind].has(word)))[0];
}

/** Also for a volume, and for a database as a whole. */
export function isPassingName(folder: string): boolean {
  const words = wordsOf(folder).filter((word) => !FILLER.has(word));
  const last = words.at(-1) ?? '';
  return isTransient(words) || GENERATED.has(last) || (words.length === 1 && HOUSEKEEPING.has(last));
}
