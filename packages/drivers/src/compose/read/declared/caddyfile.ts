// Turns a Caddyfile, or the labels that caddy-docker-proxy makes one of, into blocks of directives. Pure.
import type { Label } from './reading.ts';

/** One line and its block. At the top, the words are a site's addresses, a snippet's `(name)`, or none for options. */
export interface Directive {
  readonly words: readonly string[];
  readonly block: Directive[];
}

const DEPTH_LIMIT = 16;
/** A Go template such as `{{upstreams 80}}` is one word. */
const WORD = /\{\{.*?\}\}\S*|"(?:[^"\\]|\\.)*"|`[^`]*`|#.*|\n|[^\s]+/g;

const unquoted = (word: string): string => word.replace(/^(["`])([^]*)\1$/, '$2');

/** `variable` fills in `{$NAME}` and `{$NAME:default}`. Returns `null` if the braces do not match. */
export function parseCaddyfile(text: string, variable: (name: string) => string): readonly Directive[] | null {
  const filled = text.replaceAll(/\{\$(\w+)(?::([^{}]*))?\}/g, (_, name: string, or = '') => variable(name) || or);
  const top: Directive[] = [];
  const open = [top];
  let words: string[] = [];
  const endLine = (block: Directive[] = []): void => {
    open.at(-1)?.push({ words, block });
    words = [];
  };
  for (const [word] of `${filled}\n`.matchAll(WORD)) {
    if (word === '{') {
      const block: Directive[] = [];
      endLine(block);
      open.push(block);
    } else if (word === '}' || word === '\n') {
      // A list of addresses goes on in the next line after a comma.
      if (words.length > 0 && (word === '}' || !words.at(-1)?.endsWith(','))) endLine();
      if (word === '}') open.pop();
    } else if (!word.startsWith('#')) words.push(unquoted(word));
    if (open.length === 0 || open.length > DEPTH_LIMIT) return null;
  }
  if (open.length > 1) return null;

  // A file with one site may leave out the braces.
  const at = top.findIndex(({ words: [first] }) => first !== undefined && !first.startsWith('('));
  const site = top[at];
  if (site === undefined || site.block.length > 0 || site.words[0] === 'import') return top;
  return [...top.slice(0, at), { words: site.words, block: top.slice(at + 1) }];
}

/** Dots nest directives. A prefix `1_` or a suffix `_1` keeps directives of one name apart. */
export function caddyLabels(labels: readonly Label[]): readonly Directive[] {
  const top: Directive[] = [];
  const known = new Map<string, { words: string[]; block: Directive[] }>();
  for (const [key, value] of labels.filter(([name]) => /^caddy(?:_\d+)?(?:\.|$)/.test(name))) {
    const parts = key.split('.').slice(0, DEPTH_LIMIT);
    let block = top;
    for (const [depth, part] of parts.entries()) {
      const path = parts.slice(0, depth + 1).join('.');
      const directive = known.get(path) ?? {
        words: depth === 0 ? [] : [part.replaceAll(/^\d+_|_\d+$/g, '')],
        block: [],
      };
      if (!known.has(path)) block.push(directive);
      known.set(path, directive);
      if (path === key)
        directive.words.push(...(value.match(WORD) ?? []).filter((word) => word !== '\n').map(unquoted));
      block = directive.block;
    }
  }
  return top;
}
