// Reads a catalogue's template as foreign text. Pure.
import { parseDocument } from 'yaml';

const ALIAS_LIMIT = 1_000;
const DESCRIPTION_LIMIT = 300;
const WORD_LIMIT = 40;
const TAG_LIMIT = 32;
const ADDRESS_LIMIT = 500;
/** A description begins with these, so that every list shows them. */
const CAVEATS = { outdated: 'Outdated.', amd_only: 'Only for x86-64.', arm_only: 'Only for ARM.' };
/** Controls drive a terminal. Compose also takes U+2028 and U+2029 for line breaks, where a reader sees none. */
const UNSEEN = /[[\p{Cc}\p{Bidi_Control}\u2028\u2029\uFEFF]--[\t\n]]/gv;
/** A path below the compose file's folder, without a variable. */
const OWN_PATH = /^(?!\/)(?!(?:.*\/)?\.\.(?:\/|$))[\w./-]+$/;

/** The text with Unix line ends, and without the characters that a person would not see. */
export const visibleText = (text: string): string => text.replaceAll(UNSEEN, '');

export interface TemplateHead {
  readonly description: string;
  readonly category: string | null;
  readonly tags: readonly string[];
  readonly documentation: string | null;
  /** The logo's path below the repository's folder `public`. */
  readonly logo: string | null;
  readonly isIgnored: boolean;
}

/** Reads the comments that app/Console/Commands/Generate/Services.php of github.com/coollabsio/coolify reads. */
export function templateHeadOf(text: string): TemplateHead {
  const comments = new Map(
    Array.from(text.matchAll(/^# ?(\w+):(.*)$/gm), ([, key, value = '']) => [key, value.trim()]),
  );
  const words = (key: string): string[] =>
    (comments.get(key) ?? '').split(',').flatMap((word) => word.trim().toLowerCase().slice(0, WORD_LIMIT) || []);
  const address = URL.parse(comments.get('documentation') ?? '');
  const isWebAddress = address !== null && /^https?:$/.test(address.protocol) && address.href.length <= ADDRESS_LIMIT;
  const isSet = (key: string): boolean => /^(?:true|1|yes|on)$/i.test(comments.get(key) ?? '');
  const caveats = Object.entries(CAVEATS).flatMap(([key, sentence]) => (isSet(key) ? sentence : []));
  const slogan = (comments.get('slogan') ?? '').replace(/^"(.*)"$/, '$1');
  return {
    description: [...caveats, slogan].join(' ').slice(0, DESCRIPTION_LIMIT).toWellFormed(),
    category: words('category')[0] ?? null,
    tags: [...new Set(words('tags'))].slice(0, TAG_LIMIT),
    documentation: isWebAddress ? address.href : null,
    logo: comments.get('logo') ?? null,
    isIgnored: isSet('ignore'),
  };
}

/**
 * Says why Compose must not read this template, or returns `null`. Compose reads the files of `include`, `extends`,
 * `env_file` and `label_file` before any grant is judged, and its sandbox shows the system's libraries (I11).
 */
export function whyReadsOtherFiles(text: string): string | null {
  const document = parseDocument(text, { merge: false, uniqueKeys: false, logLevel: 'error' });
  const [error] = document.errors;
  if (error !== undefined) return `is not one valid YAML document, at line ${error.linePos?.[0].line ?? 1}`;
  let top: unknown;
  try {
    top = document.toJS({ mapAsMap: true, maxAliasCount: ALIAS_LIMIT });
  } catch {
    return 'has an alias without an anchor, or too many aliases';
  }
  // Look at every depth, because a merge key can carry a table to any place.
  const nodes = new Set([top]);
  for (const node of nodes) {
    if (Array.isArray(node)) for (const item of node) nodes.add(item);
    for (const [key, value] of node instanceof Map ? node : []) {
      if (namesOtherFile(String(key), value)) return `reads another file by ${String(key)}`;
      nodes.add(value);
    }
  }
  return null;
}

function namesOtherFile(key: string, value: unknown): boolean {
  const isOwn = (item: unknown): boolean => {
    const path: unknown = item instanceof Map ? item.get('path') : item;
    return typeof path === 'string' && OWN_PATH.test(path);
  };
  if (key === 'env_file' || key === 'label_file') return ![value].flat().every(isOwn);
  if (key === 'extends') return value instanceof Map && [...value.keys()].some((one) => one !== 'service');
  return key === 'include';
}
