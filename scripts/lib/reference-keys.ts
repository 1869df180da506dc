/** The part of JSON Schema that zod writes for our files and the API. */
export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly default?: unknown;
  readonly format?: string;
  readonly pattern?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
  readonly propertyNames?: Schema;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
  readonly minimum?: number;
  readonly exclusiveMinimum?: number;
  readonly maximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
}

export interface Key {
  readonly path: string;
  readonly type: string;
  readonly otherwise: string;
  readonly limits: string;
}

export const code = (text: string): string => (text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``);
const literal = (value: unknown): string => code(JSON.stringify(value));
const distinct = (texts: readonly string[]): string[] => [...new Set(texts)].filter((text) => text !== '');

export const table = (heads: readonly string[], rows: readonly (readonly string[])[]): string =>
  [heads, heads.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n');

const formsOf = (schema: Schema): readonly Schema[] => (schema.anyOf ?? schema.oneOf)?.flatMap(formsOf) ?? [schema];

/** Every key below a table, parents first. `NAME` is a name of the user's, and `[]` an item of a list. */
export function keysOf(schema: Schema, above = ''): readonly Key[] {
  const tables = formsOf(schema).filter(({ type }) => type === 'object');
  const items = formsOf(schema).flatMap((form) => form.items ?? []);
  const fieldsOf = ({ properties, additionalProperties: other }: Schema): Readonly<Record<string, Schema>> => ({
    ...properties,
    ...(typeof other === 'object' && Object.keys(other).length > 0 ? { NAME: other } : {}),
  });
  const own = distinct(tables.flatMap((one) => Object.keys(fieldsOf(one)))).flatMap((name) => {
    const path = above === '' ? name : `${above}.${name}`;
    const having = tables.filter((one) => name in fieldsOf(one));
    const anyOf = having.flatMap((one) => fieldsOf(one)[name] ?? []);
    const otherwise = distinct(having.map((one) => otherwiseOf(one, name))).join(' or ');
    const forms = formsOf({ anyOf });
    const limits = distinct([...forms.flatMap(limitsOf), onlyWith(having, tables)]).join('; ');
    return [{ path, type: typeOf({ anyOf }), otherwise, limits }, ...keysOf({ anyOf }, path)];
  });
  return [...own, ...(items.length === 0 ? [] : keysOf({ anyOf: items }, `${above}[]`))];
}

function otherwiseOf({ properties = {}, required = [] }: Schema, name: string): string {
  const value = properties[name]?.default;
  if (value === undefined) return required.includes(name) ? 'required' : '–';
  // A table's default is that of its keys, which have rows of their own.
  return properties[name]?.properties === undefined ? literal(value) : '–';
}

/** For a key that only some forms of a table have: the value that tells those forms from the others. */
function onlyWith(having: readonly Schema[], all: readonly Schema[]): string {
  if (having.length === all.length) return '';
  const valuesOf = (one: Schema, name: string): readonly unknown[] => {
    const field = one.properties?.[name];
    return field?.enum ?? (field?.const === undefined ? [] : [field.const]);
  };
  const tag = Object.keys(all[0]?.properties ?? {}).find((name) => all.every((one) => valuesOf(one, name).length > 0));
  if (tag === undefined) return 'in one form of its table';
  return `with ${code(tag)} ${distinct(having.flatMap((one) => valuesOf(one, tag).map(literal))).join(' or ')}`;
}

const TYPE_NAMES: Readonly<Record<string, string>> = { object: 'table', array: 'list' };

export function typeOf(schema: Schema): string {
  const names = formsOf(schema).flatMap((form) => {
    const values = form.enum ?? (form.const === undefined ? undefined : [form.const]);
    if (values !== undefined) return values.map(literal);
    if (form.items !== undefined) return `list of ${typeOf(form.items).replace(/.* or .*/, '($&)')}`;
    return [form.type ?? 'any'].flat().map((type) => TYPE_NAMES[type] ?? type);
  });
  return distinct(names).join(' or ');
}

function range(from: number | undefined, to: number | undefined, unit = ''): string {
  const [low, high] = [from, to].map((end) =>
    end === undefined || Math.abs(end) === Number.MAX_SAFE_INTEGER ? undefined : end.toLocaleString('en'),
  );
  if (low === undefined) return high === undefined ? '' : `at most ${high}${unit}`;
  return high === undefined
    ? `at least ${low}${low === '1' ? unit.replace(/s$/, '') : unit}`
    : `${low} to ${high}${unit}`;
}

/** The patterns that most keys share, in words. */
const PATTERN_TEXTS: Readonly<Record<string, string>> = {
  '^\\/.*': 'begins with `/`',
  '^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$': '1 to 63 of a-z, 0-9 and inner hyphens',
};
const patternText = (pattern: string): string => PATTERN_TEXTS[pattern] ?? code(pattern);

/** A format's name stands for its own pattern. A URL has none of its own, so a pattern there is a further limit. */
function formatTexts(format: string | undefined, patterns: readonly string[]): readonly string[] {
  if (format === undefined || format.endsWith('_with')) return patterns.map(patternText);
  return format === 'uri' && patterns.length > 0 ? patterns.map(patternText) : [format];
}

function limitsOf(form: Schema): readonly string[] {
  const patterns = [form, ...(form.allOf ?? [])].flatMap(({ pattern }) => pattern ?? []);
  const names = form.propertyNames === undefined ? [] : distinct(limitsOf(form.propertyNames));
  const items = form.items === undefined ? [] : distinct(formsOf(form.items).flatMap(limitsOf));
  return [
    form.exclusiveMinimum === undefined ? '' : `above ${form.exclusiveMinimum}`,
    range(form.minimum, form.maximum),
    range(form.minLength, form.maxLength, ' characters'),
    range(form.minItems, form.maxItems, ' items'),
    ...formatTexts(form.format, patterns),
    names.length === 0 ? '' : `names: ${names.join(', ')}`,
    items.length === 0 ? '' : `each: ${items.join(', ')}`,
  ];
}
