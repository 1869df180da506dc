// Reads what an HTML page loads and says. It follows the HTML standard's tokenizer, in linear time, and builds no tree.

export interface PageAsset {
  readonly kind: 'script' | 'style';
  readonly url: URL;
}

export interface HtmlPage {
  /** The scripts and styles that a current browser loads, on any host, each once. */
  readonly assets: readonly PageAsset[];
  readonly title: string;
  /** What a browser shows before any script has run. */
  readonly text: string;
  readonly hasScripts: boolean;
}

type Attributes = ReadonlyMap<string, string>;

/** The start of a comment, of a declaration or of a tag. */
const OPENING = /<(?:(!--)|[!?]|(\/?)([a-z][^\s/>]*))/gi;
/** The next attribute, or else the end of the tag. */
const ATTRIBUTE = /[\s/]*(?:>|$|([^\s/>][^\s/>=]*)(?:\s*=\s*(?:"([^"]*)"?|'([^']*)'?|([^\s>]*)))?)/y;
/** A browser neither shows nor loads the content of these elements. */
const INERT = new Set(['script', 'style', 'title', 'textarea', 'noscript', 'template', 'iframe']);
const SCRIPT_TYPE = /^(?:|module|(?:text|application)\/(?:x-)?(?:java|ecma)script)$/i;

export function readHtml(html: string, page: URL): HtmlPage {
  const links: { kind: PageAsset['kind']; link: string }[] = [];
  let [at, text, title, hasScripts] = [0, '', '', false];
  let base: string | undefined;
  for (let opening = next(OPENING, html, at); opening !== null; opening = next(OPENING, html, at)) {
    text += `${html.slice(at, opening.index)} `;
    const [, comment, slash, element] = opening;
    if (comment !== undefined) {
      at = (next(/-->/g, html, opening.index + 2)?.index ?? html.length) + '-->'.length;
      continue;
    }
    const { attributes, end } = readAttributes(html, opening.index + opening[0].length);
    const name = slash === '' ? (element?.toLowerCase() ?? '') : '';
    at = INERT.has(name) ? (next(new RegExp(`</${name}[\\s/>]`, 'gi'), html, end)?.index ?? html.length) : end;
    if (name === 'title') title ||= html.slice(end, at);
    if (name === 'base') base ??= attributes.get('href');
    hasScripts ||= name === 'script';
    const kind = kindOf(name, attributes);
    const link = attributes.get(name === 'script' ? 'src' : 'href')?.trim();
    if (kind !== null && link) links.push({ kind, link });
  }
  const root = URL.parse(base ?? '', page.href) ?? page;
  const assets = new Map<string, PageAsset>();
  for (const { kind, link } of links) {
    const url = URL.parse(link, root.href);
    if (url !== null) assets.set(url.href, { kind, url });
  }
  return { assets: [...assets.values()], title: collapse(title), text: collapse(text + html.slice(at)), hasScripts };
}

function next(pattern: RegExp, text: string, from: number): RegExpExecArray | null {
  pattern.lastIndex = from;
  return pattern.exec(text);
}

function readAttributes(html: string, from: number): { attributes: Attributes; end: number } {
  const attributes = new Map<string, string>();
  for (let end = from; ;) {
    const [whole = '', name, ...values] = next(ATTRIBUTE, html, end) ?? [];
    end += whole.length;
    if (name === undefined) return { attributes, end };
    if (!attributes.has(name.toLowerCase())) attributes.set(name.toLowerCase(), unescaped(values.join('')));
  }
}

function kindOf(element: string, attributes: Attributes): PageAsset['kind'] | null {
  if (element === 'script')
    return SCRIPT_TYPE.test(attributes.get('type')?.trim() ?? '') && !attributes.has('nomodule') ? 'script' : null;
  if (element !== 'link' || attributes.has('disabled')) return null;
  const relations = attributes.get('rel')?.toLowerCase().split(/\s+/) ?? [];
  if (relations.includes('modulepreload')) return 'script';
  return relations.includes('stylesheet') && !relations.includes('alternate') ? 'style' : null;
}

/** Decodes the character references that template engines put into a URL. */
const unescaped = (value: string): string =>
  value.replace(/&(?:amp|#(x[\da-f]{1,4}|\d{1,4}));/gi, (_, code?: string) =>
    code === undefined ? '&' : String.fromCharCode(Number(`0${code}`)),
  );

const collapse = (text: string): string => text.replace(/\s+/g, ' ').trim();
