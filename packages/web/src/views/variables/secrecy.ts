import { looksSecret } from '@idunn/client/words';

/**
 * Guesses whether a variable is secret, more eagerly than `looksSecret`, because the user can undo a wrong guess with
 * one click. A URL or a long word counts too, because it may contain a token.
 */
export const seemsSecret = (name: string, value: string): boolean =>
  looksSecret(name, value) || /SECRET|PASS|PWD|TOKEN|KEY/i.test(name) || /=|:\/\/.*[@/].|[\w+/]{20}|\n./.test(value);

const ASSIGNMENT = /^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=[ \t]*(?:"((?:\\.|[^"\\])*)"|'([^']*)'|(.*))/gm;

/** Whether each name of a .env file seems secret. The daemon parses the file; a name missed here becomes a secret. */
export function secrecyIn(text: string): ReadonlyMap<string, boolean> {
  const pairs = [...text.matchAll(ASSIGNMENT)].map(([, name = '', ...value]) => [name, value.join('').trim()] as const);
  return new Map(pairs.map(([name, value]) => [name, value !== '' && seemsSecret(name, value)]));
}
