import { imported } from '../../tests/house/lib/surface/files.ts';
import { code, keysOf, type Schema, table } from './reference-keys.ts';

type Content = Readonly<Record<string, { readonly schema?: Schema }>>;

interface Operation {
  readonly tags: readonly string[];
  readonly summary: string;
  readonly parameters: readonly { name: string; in: string; required: boolean; schema: Schema }[];
  readonly requestBody?: { readonly content: Content };
  readonly responses: { readonly 200: { readonly content: Content } };
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

const nameOf = ({ $ref = '' }: Schema): string => $ref.replace(/.*\//, '');

/** Each route with what it takes. What it answers is only named: docs/reference/json.md explains the fields. */
export async function apiSections(): Promise<readonly string[]> {
  const { paths, components } = (
    await imported<() => Document>('daemon/src/access/api/openapi/document.ts', 'openApiDocument')
  )();
  const resolved = (schema: Schema): Schema =>
    JSON.parse(JSON.stringify(schema), (_, value: Schema | null) =>
      value?.$ref === undefined ? value : resolved(components.schemas[nameOf(value)] ?? {}),
    ) as Schema;
  const rowsOf = (schema: Schema, place: string): readonly (readonly string[])[] =>
    keysOf(resolved(schema)).map(({ path, type, otherwise, limits }) => [
      code(path),
      place,
      type.replaceAll('table', 'object'),
      otherwise,
      limits.replace('its table', 'its object'),
    ]);
  const section = (route: string, { summary, parameters, requestBody, responses }: Operation): readonly string[] => {
    const query = parameters.filter((one) => one.in === 'query');
    const properties = Object.fromEntries(query.map(({ name, schema }) => [name, schema]));
    const required = query.flatMap((one) => (one.required ? [one.name] : []));
    const body = Object.entries(requestBody?.content ?? {}).flatMap(([type, { schema }]) =>
      schema === undefined ? [['the file', 'body', code(type), 'required', '']] : rowsOf(schema, 'body'),
    );
    const rows = [...rowsOf({ type: 'object', properties, required }, 'query'), ...body];
    const answers = Object.entries(responses[200].content).map(([type, { schema = {} }]) => {
      const tag = keysOf(resolved(schema)).find(({ path }) => path === 'schema')?.type;
      const tagged = tag?.startsWith('`') ? `, with the \`schema\` ${tag}` : '';
      return `Answers ${code(type)}: ${code(nameOf(schema))}${tagged}.`;
    });
    return [
      `### ${route}`,
      [summary.replace(/\.?$/, '.'), ...answers].join(' '),
      ...(rows.length === 0 ? [] : [table(['field', 'in', 'type', 'default', 'limits'], rows)]),
    ];
  };
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ route: `${method.toUpperCase()} ${path}`, operation })),
  );
  return [...Map.groupBy(routes, ({ operation }) => operation.tags[0])].flatMap(([tag, some]) => [
    `## ${tag}`,
    ...some.flatMap(({ route, operation }) => section(route, operation)),
  ]);
}
