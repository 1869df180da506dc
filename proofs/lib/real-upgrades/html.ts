// The little that a visitor needs to understand of a page: what it loads, and what its forms send.

type Attributes = Readonly<Record<string, string>>;

const ENTITIES: Attributes = { amp: '&', quot: '"', lt: '<', gt: '>' };

const decode = (text: string): string =>
  text
    .replace(/&#(x?[0-9a-f]+);/gi, (_, code: string) => String.fromCodePoint(Number(`0${code}`)))
    .replace(/&(\w+);/g, (all, name: string) => ENTITIES[name] ?? all);

function attributesOf(text: string): Attributes {
  const pairs = [...text.matchAll(/([\w-]+)(?:=(?:"([^"]*)"|'([^']*)'|([^\s"']+)))?/g)];
  return Object.fromEntries(pairs.map(([, name, ...values]) => [name, decode(values.join(''))]));
}

const tags = (html: string, name: string): Attributes[] =>
  [...html.matchAll(new RegExp(`<${name}\\s([^>]*)>`, 'gi'))].map(([, text = '']) => attributesOf(text));

/** The addresses of the page's scripts and styles, as written. */
export function assetsOf(page: string): string[] {
  const html = page.replace(/<!--.*?-->/gs, '');
  const styles = tags(html, 'link').filter(({ rel }) => rel === 'stylesheet');
  return [...tags(html, 'script').flatMap(({ src }) => src ?? []), ...styles.flatMap(({ href }) => href ?? [])];
}

export interface Form {
  readonly action: string;
  /** What it sends if nobody changes a field. */
  readonly values: Attributes;
}

/** The first form that has a field of this name. */
export function formWith(html: string, field: string): Form | undefined {
  const forms = [...html.matchAll(/<form([^>]*)>(.*?)<\/form>/gis)];
  const [, attributes = '', body] = forms.find(([all]) => all.includes(`name="${field}"`)) ?? [];
  if (body === undefined) return undefined;
  const inputs = tags(body, 'input').flatMap(({ name, type = 'text', value, checked }) => {
    if (name === undefined || type === 'submit' || type === 'file') return [];
    if (type !== 'checkbox' && type !== 'radio') return [[name, value ?? '']];
    return checked === undefined ? [] : [[name, value ?? 'on']];
  });
  const choices = [...body.matchAll(/<select([^>]*)>(.*?)<\/select>/gis)].map(([, select = '', list = '']) => {
    const options = tags(list, 'option').filter(({ value }) => value);
    return [attributesOf(select)['name'], (options.find((one) => 'selected' in one) ?? options[0])?.['value'] ?? ''];
  });
  return { action: attributesOf(attributes)['action'] ?? '', values: Object.fromEntries([...inputs, ...choices]) };
}
