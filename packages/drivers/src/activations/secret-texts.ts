/** Shorter values are words of every text; blotting them out would only point at them. */
const REDACTABLE_CHARACTERS = 6;

/** What a program may print of a secret: the whole, each line, and each string value where the secret is JSON. */
export function textsOf(secret: string): readonly string[] {
  const wholes = [secret, ...stringsIn(secret)];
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
