/** Shorter values are words of every text; blotting them out would only point at them. */
const REDACTABLE_CHARACTERS = 6;
const URL_PASSWORD = /^[a-z][\w+.-]*:\/\/[^:/@\s]*:([^/\s]+)@/i;

/** What may be printed of a secret: the whole, also percent-encoded, each line, each JSON string, a URL's password. */
export function textsOf(secret: string): readonly string[] {
  const inUrl = encodeURIComponent(secret.trim().toWellFormed());
  const wholes = [secret, inUrl, ...stringsIn(secret), URL_PASSWORD.exec(secret)?.[1] ?? ''];
  const texts = wholes.flatMap((whole) => [whole, JSON.stringify(whole.trim()).slice(1, -1), ...whole.split('\n')]);
  return [...new Set(texts.map((text) => text.trim()))].filter((text) => text.length >= REDACTABLE_CHARACTERS);
}

function stringsIn(json: string): readonly string[] {
  const strings: string[] = [];
  try {
    JSON.parse(json.trim(), (_, value: unknown) => typeof value === 'string' && strings.push(value));
  } catch {
    // Most secrets are no JSON.
  }
  return strings;
}
