/**
 * Only values of at least this length are redacted. Shorter ones occur in ordinary text, where redaction would reveal
 * them.
 */
const REDACTABLE_CHARACTERS = 6;
/**
 * An imported env file turns its plain settings into secrets too. Redacting these words would only garble every log.
 */
const COMMON_WORD = /^(?:production|development|staging|preview|localhost|127\.0\.0\.1|0\.0\.0\.0|(?:en|dis)abled)$/i;
const PLAIN_SETTING = /(?:^|_)(?:ENV|ENVIRONMENT|LOG_LEVEL|LOG_CHANNEL|TZ|TIMEZONE|LANG|LOCALE|DRIVER|DB_CONNECTION)$/;
const PLAIN_VALUE = /^[A-Za-z/_-]{1,32}(?:\.UTF-8)?$/;
const URL_PASSWORD = /^[a-z][\w+.-]*:\/\/[^:/@\s]*:([^/\s]+)@/i;

/**
 * The forms in which a secret might be printed: whole, percent-encoded, each line, each JSON string, or a URL's
 * password.
 */
export function textsOf(secret: string, name: string): readonly string[] {
  if (PLAIN_SETTING.test(name) && !/KEY|PASS|SECRET|TOKEN/.test(name) && PLAIN_VALUE.test(secret.trim())) return [];
  const inUrl = encodeURIComponent(secret.trim().toWellFormed());
  const wholes = [secret, inUrl, ...stringsIn(secret), URL_PASSWORD.exec(secret)?.[1] ?? ''];
  const texts = wholes.flatMap((whole) => [whole, JSON.stringify(whole.trim()).slice(1, -1), ...whole.split('\n')]);
  const distinct = [...new Set(texts.map((text) => text.trim()))];
  return distinct.filter((text) => text.length >= REDACTABLE_CHARACTERS && !COMMON_WORD.test(text));
}

function stringsIn(json: string): readonly string[] {
  const strings: string[] = [];
  try {
    JSON.parse(json.trim(), (_, value: unknown) => typeof value === 'string' && strings.push(value));
  } catch {
    // Most secrets are not JSON.
  }
  return strings;
}
