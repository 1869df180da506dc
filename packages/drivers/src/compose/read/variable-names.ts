// Finds lines such as `POSTGRES_PASSWORD: ${DB_PASSWORD}`. Compose's model has only their values. Pure.
const ASSIGNMENT = /^[ \t]*(?:- +)?["']?([A-Z_][A-Z\d_]*)["']?[:=](.*)/gm;
const REFERENCE = /\$\{?([A-Za-z_]\w*)/g;

/** Maps each container variable to the variables that it is filled from. This only decides what a form asks for. */
export function renamedVariables(text: string): Record<string, string[]> {
  const sources = new Map<string, string[]>();
  for (const [, name = '', value = ''] of text.matchAll(ASSIGNMENT)) {
    const used = [...value.replaceAll(/\$\$| #.*/g, '').matchAll(REFERENCE)].map(([, one = '']) => one);
    sources.set(name, [...new Set([...(sources.get(name) ?? []), ...used])]);
  }
  return Object.fromEntries([...sources].filter(([name, used]) => used.some((one) => one !== name)));
}
