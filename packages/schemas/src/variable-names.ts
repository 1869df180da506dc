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

/** A switch or a number is no secret, although its name may mention one: `ALLOW_PASSWORD_CHANGES=true`. */
export const isSetting = (name: string, value: string | null): boolean =>
  /^(?:true|false|yes|no|on|off|[01])$/i.test(value ?? '') ||
  (/^\d+[a-z]?$/.test(value ?? '') && !/(?:PASS(?:W(?:OR)?D|PHRASE)?|PWD?|PIN|SALT|SECRET|TOKEN|KEY)$/i.test(name));

/** Words that often name a secret, but also occur in the names of settings. */
const SECRET_WORD =
  /(?:^|_)(?:KEYS?|(?:DB|PG|ADMIN|ROOT|SMTP)?PASS|PASSPHRASE|PW|PIN|SALT|PEPPER|DSN|AUTH|WEBHOOK)(?:_|$)|_PWD$/i;
const NAMES_A_SETTING =
  /_(?:FILE|PATH|DIR|NAME|USER(?:NAME)?|HOSTS?|PORT|DOMAIN|MODE|METHODS?|PROVIDERS?|DRIVER|BACKEND|PREFIX|SCOPES?)$/i;
/** A web address without a login, a query or a long part, any of which may be a token. */
const PLAIN_ADDRESS = /^https?:\/\/[\w.-]+(?::\d+)?(?:\/[a-z_-]{0,20})*$/;
/** Frameworks put these variables into the code that browsers get. */
const PUBLISHED = /^(?:(?:NEXT_|NUXT_|EXPO_)?PUBLIC|VITE|REACT_APP)_|(?:PUBLIC|PUBLISHABLE|SITE)_?KEY$/i;
/** Such a value is long and random, but opens nothing. */
const NAMES_A_VERSION = /(?:^|_)(?:COMMIT|SHA|REVISION|VERSION|RELEASE|TAG|IMAGE|BUCKET|MODEL)$/i;

/** A URL with a password, or a key in PEM. */
const LOGIN_OR_PEM = /:\/\/[^/\s]*:[^/\s]*@|-----BEGIN /;
const RANDOM_WORD = /^(?=.*\d)(?=.*[A-Za-z])[\w+=-]{24,}$/;
export const SECRET_VALUE = new RegExp(`${LOGIN_OR_PEM.source}|${RANDOM_WORD.source}`);
/** A parameter of a URL or a connection string, or a long random part of a URL's path, as in a webhook of Slack. */
const EMBEDDED_SECRET = /(?:^|[?&; ])\w*(?:password|pwd|secret|token|key|sig)=[^\s&;]|:\/\/\S+\/(?=\w*\d)\w{24,}/i;

/** Guesses from its name and its value whether a variable is a secret. */
export function looksSecret(name: string, value: string): boolean {
  if (LOGIN_OR_PEM.test(value)) return true;
  if (isSetting(name, value) || (PUBLISHED.test(name) && !/SECRET|PASSWORD|PRIVATE/i.test(name))) return false;
  if (purposeOf(name) === 'secret' || EMBEDDED_SECRET.test(value)) return true;
  if (NAMES_A_SETTING.test(name) || NAMES_A_VERSION.test(name)) return false;
  const isAboutSecret = ABOUT_A_SECRET.test(name.toUpperCase()) || PLAIN_ADDRESS.test(value);
  return RANDOM_WORD.test(value) || (SECRET_WORD.test(name) && !isAboutSecret);
}
