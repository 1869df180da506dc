/** What a variable is for, by its name. */
export type Purpose =
  'port' | 'host' | 'state-path' | 'state-root' | 'state-file' | 'state-url' | 'secret' | 'known' | 'other';

/** A setting that concerns a secret but is not one. */
const ABOUT_A_SECRET =
  /_(?:ENDPOINT|TTL|LIFETIME|EXPIRY|EXPIRES_IN|TIMEOUT|LENGTH|ALGORITHM|ENABLED|HEADER|TYPE)$|EXPIRE/;

export function purposeOf(name: string): Purpose {
  const upper = name.toUpperCase();
  if (ABOUT_A_SECRET.test(upper)) return 'other';
  if (/^(?:[A-Z]+_)*PORT$/.test(upper)) return 'port';
  if (/^(?:(?:[A-Z]+_)*HOST|BIND(?:_ADDRESS)?|LISTEN_ADDRESS)$/.test(upper)) return 'host';
  if (/(?:^|_)(?:DATABASE|DB|SQLITE)_URL$/.test(upper)) return 'state-url';
  if (/(?:^|_)(?:DATABASE|DB|SQLITE)(?:_?(?:PATH|FILE|FILENAME|NAME))?$/.test(upper)) return 'state-path';
  if (/(?:^|_)(?:DATA|STATE|STORAGE|UPLOADS?)_?(?:DIR|DIRECTORY|PATH|ROOT)$/.test(upper)) return 'state-root';
  if (/(?:^|_)(?:DATA|STATE|STORAGE|STORE)_?(?:FILE|FILENAME)$/.test(upper)) return 'state-file';
  if (/SECRET|TOKEN|PASSWORD|PASSWD|API_?KEY|PRIVATE_?KEY|CREDENTIAL/.test(upper))
    return /_(?:DIR(?:NAME|ECTORY)?|FOLDER|PATH|FILE|NAME)$|(?:TOKEN|PASSWORD|RESET)_UR[LI]$/.test(upper)
      ? 'other'
      : 'secret';
  return KNOWN.test(upper) ? 'known' : 'other';
}

/** Variables that Idunn sets itself, or that a program can do without. */
const KNOWN = /^(?:NODE_ENV|NODE_OPTIONS|PYTHON\w+|PATH|HOME|USER|TZ|LANG|CI|NO_COLOR|TMPDIR)$/;

const SECRET_NAME = /(?:^|_)(?:KEYS?|PASS|PASSPHRASE|PW|SALT|PEPPER|DSN|AUTH|WEBHOOK)(?:_|$)/i;
export const SECRET_VALUE = /:\/\/[^/\s]*:[^/\s]*@|-----BEGIN |^(?=.*\d)(?=.*[A-Za-z])[\w+=-]{24,}$/;

export const looksSecret = (name: string, value: string): boolean =>
  purposeOf(name) === 'secret' || SECRET_NAME.test(name) || SECRET_VALUE.test(value);
