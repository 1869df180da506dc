// Interpolates variables and reads env files as Compose does, and tracks which values are private or unset. The rules
// are those of https://github.com/compose-spec/compose-spec/blob/main/12-interpolation.md.

/** A text of a compose file after interpolation. */
export interface ComposeValue {
  /** The value as Compose resolves it. If `isPrivate` is set, it must not be written anywhere. */
  readonly text: string;
  /** The value for display, with `${NAME}` in place of each private or unset variable. */
  readonly shown: string;
  /** Part of the value comes from an env file that is untracked, or has uncommitted changes. */
  readonly isPrivate: boolean;
  /** Part of it comes from a variable that nothing sets. With `required`, Compose would refuse to start. */
  readonly unset?: 'optional' | 'required';
}

/** Values by variable name. A value may contain marks: see `MARK`. */
export type ComposeVariables = ReadonlyMap<string, string>;

// Until a text is complete, a mark stands for each private or unset variable, and survives splitting and merging. A
// mark has the variable's name, and then its private value in hex, `?` if it is unset, or `!` if it is also required.
const MARK = /\uE000([^\uE001]*)\uE001([?!]|[\da-f]*)\uE002/g;
const mark = (name: string, content: string): string => `\uE000${name}\uE001${content}\uE002`;
export const unsetMark = (name: string): string => mark(name, '?');
export const requiredMark = (name: string): string => mark(name, '!');

/** Limits the length of a value, because repeated references can multiply it. */
const VALUE_CHARACTERS = 262_144;

export function valueOf(marked: string): ComposeValue {
  const contents = [...marked.matchAll(MARK)].map(([, , content = '']) => content);
  return {
    text: marked.replaceAll(MARK, (_, _name, content: string) => Buffer.from(content, 'hex').toString()),
    shown: marked.replaceAll(MARK, (_, name: string) => `\${${name}}`),
    isPrivate: contents.some((content) => content.length > 1),
    ...(contents.includes('!') ? { unset: 'required' } : contents.includes('?') && { unset: 'optional' }),
  };
}

/** Returns a value's text, or `null` if the value is missing or comes from outside the repository. */
export const settled = (value: ComposeValue | undefined): string | null =>
  value === undefined || value.isPrivate || value.unset !== undefined ? null : value.text;

export function interpolate(text: string, variables: ComposeVariables): string {
  const reference = /\$(?:\$|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(?:\}|(:?)([-+?]))|(\{))/g;
  let [result, at] = ['', 0];
  for (let match = reference.exec(text); match !== null; match = reference.exec(text)) {
    const [, bare, name = bare, colon, operator, broken] = match;
    if (broken !== undefined) throw new Error('a ${ is not followed by a name and a }; write a plain $ as $$');
    const end = operator === undefined ? reference.lastIndex : closingBrace(text, reference.lastIndex) + 1;
    const operand = (): string => interpolate(text.slice(reference.lastIndex, end - 1), variables);
    const value = variables.get(name ?? '');
    const isSet = value !== undefined && (!colon || valueOf(value).text !== '');
    result += text.slice(at, match.index);
    if (name === undefined) result += '$';
    else if (operator === '+') result += isSet ? operand() : '';
    else result += isSet ? value : operator === '-' ? operand() : mark(name, operator === '?' ? '!' : '?');
    if (result.length > VALUE_CHARACTERS) throw new Error(`a value is longer than ${VALUE_CHARACTERS} characters`);
    reference.lastIndex = at = end;
  }
  return result + text.slice(at);
}

function closingBrace(text: string, from: number): number {
  for (let [at, depth] = [from, 1]; at < text.length; at += 1) {
    depth += Number(text[at] === '{') - Number(text[at] === '}');
    if (depth === 0) return at;
  }
  throw new Error('a ${ is never closed');
}

const NAME = String.raw`(?:export[ \t]+)?([\w.[\]-]+)[ \t]*`;
const QUOTED = String.raw`"((?:\\[^]|[^"\\])*)"|'((?:\\[^]|[^'\\])*)'`;
const ASSIGNMENT = new RegExp(String.raw`\s*(?:#.*|${NAME}(?:[=:][ \t]*(?:${QUOTED}|(?![ \t"'])(.*))|$)|$)`, 'my');
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', $: '$$', '"': '"', '\\': '\\' };

const SETTING = /(?:^|_)(?:TZ|TIME_?ZONE|LANG(?:UAGE)?|LOCALE|LEVEL|VERSION|TAG|PORT|P[UG]ID|ENV|MODE|TIMEOUT|SIZE)$/i;

/** Whether a value is no secret even in a private file: a switch, or one word under a name such as `TZ`. */
const isPlainSetting = (name: string, value: string): boolean =>
  !/PASS|PWD|SECRET|TOKEN|KEY|SALT/i.test(name) &&
  (/^(?:true|false|yes|no|on|off|[01])$/i.test(value) || (SETTING.test(name) && /^[\w./+-]{1,32}$/.test(value)));

/**
 * A `.env` or an `env_file`, as compose-go's dotenv reads it. A reference looks in `outer`, then in the lines above,
 * and then in `earlier`. A fault never quotes the line.
 */
export function envFileOf(
  { path, text, ...git }: Readonly<{ path: string; text: string; isTracked: boolean; isChanged?: boolean }>,
  outer: ComposeVariables,
  isRaw = false,
  earlier: ComposeVariables = new Map(),
): ComposeVariables {
  const parsed = new Map<string, string>();
  const put = (name: string, value: string): void => {
    const { text: plain, unset } = valueOf(value);
    const hidden = mark(name, Buffer.from(plain).toString('hex')) + (unset ? unsetMark(name) : '');
    parsed.set(name, (git.isTracked && !git.isChanged) || plain === '' || isPlainSetting(name, value) ? value : hidden);
  };

  if (isRaw) {
    for (const [, name = '', value = ''] of text.matchAll(/^[ \t]*([^\s#=]+)=(.*)/gm)) put(name, value);
    return parsed;
  }
  for (let at = 0; text.slice(at).trim() !== ''; at = ASSIGNMENT.lastIndex) {
    ASSIGNMENT.lastIndex = at;
    const [whole = '', name, double, single, bare] = ASSIGNMENT.exec(text) ?? [];
    const line = (): number => text.slice(0, at + text.slice(at).search(/\S/)).split('\n').length;
    if (whole.trim() === '') throw new Error(`line ${line()} of ${path} is not NAME=VALUE, or its quote is not closed`);
    if (name === undefined) continue;
    const written =
      double?.replaceAll(/\\(.)/g, (pair, escaped: string) => ESCAPES[escaped] ?? pair) ?? bare?.split(' #')[0];
    const inScope = new Map([...earlier, ...parsed, ...outer]);
    if (single !== undefined) put(name, single.replaceAll("\\'", "'"));
    else if (written !== undefined) put(name, interpolate(bare === undefined ? written : written.trim(), inScope));
    else if (inScope.has(name)) parsed.set(name, inScope.get(name) ?? '');
  }
  return parsed;
}
