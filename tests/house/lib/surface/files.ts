import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { jsonSchemas } from '@idunn/ladder';
import { ROOT } from '../repository.ts';
import { type Entries, oneOf, type Tree } from './tree.ts';

/** The part of JSON Schema that zod writes for our files and the API. */
export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly default?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
}

/** As much of a schema of zod as we read. */
interface Reader {
  isOptional(): boolean;
  toJSONSchema(options: { readonly io: 'input'; readonly unrepresentable: 'any' }): Schema;
}

const read = (reader: Reader): Schema => reader.toJSONSchema({ io: 'input', unrepresentable: 'any' });

async function sections(path: string, name: string): Promise<Schema> {
  const shape = Object.entries(await imported<Readonly<Record<string, Reader>>>(`config/src/${path}`, name));
  const required = shape.flatMap(([section, reader]) => (reader.isOptional() ? [] : [section]));
  const properties = Object.fromEntries(shape.map(([section, reader]) => [section, read(reader)]));
  return { type: 'object', properties, required };
}

/** The files that docs/reference describes, each as the schema says that it is read with. */
export async function fileSchemas(): Promise<Readonly<Record<string, Schema>>> {
  const published = jsonSchemas() as Readonly<Record<string, Schema>>;
  return {
    recipe: await sections('recipe/schema.ts', 'recipeShape'),
    binding: await sections('binding/schema.ts', 'bindingShape'),
    fleet: await sections('fleet/schema.ts', 'fleetShape'),
    policy: await sections('policy/schema.ts', 'policyShape'),
    agent: await sections('fleet/agent-file.ts', 'agentShape'),
    places: read(await imported('ladder/src/places/schema.ts', 'placesSchema')),
    ...published,
  };
}

/** Every file that people write. */
export async function fileEntries(): Promise<Entries> {
  const schemas = await fileSchemas();
  return Object.fromEntries(Object.entries(schemas).map(([file, schema]) => [file, treeOf(schema)]));
}

export async function imported<T>(path: string, name: string): Promise<T> {
  const module = (await import(pathToFileURL(join(ROOT, 'packages', path)).href)) as Readonly<Record<string, T>>;
  const found = module[name];
  if (found === undefined) throw new Error(`packages/${path} exports no ${name}`);
  return found;
}

export function treeOf(schema: Schema): Tree {
  if (schema.$ref?.startsWith('#/components/') === true) return schema.$ref.replace(/.*\//, 'api.');
  const either = schema.anyOf ?? schema.oneOf;
  if (either !== undefined) return oneOf(either.map(treeOf));
  const { properties = {}, required = [], additionalProperties, items, type = 'unknown' } = schema;
  if (typeof type !== 'string') return oneOf(type.map((one) => treeOf({ ...schema, type: one })));
  if (type === 'array') return { '[]': items === undefined ? 'unknown' : treeOf(items) };
  if (type === 'object')
    return Object.fromEntries([
      ...Object.entries(properties).map(([name, field]) => [
        `${name}${required.includes(name) ? '' : '?'}`,
        treeOf(field),
      ]),
      ...(typeof additionalProperties === 'object' ? [['NAME?', treeOf(additionalProperties)]] : []),
    ]) as Tree;
  const otherwise = schema.default === undefined ? '' : `, else ${JSON.stringify(schema.default)}`;
  const literals = schema.enum ?? (schema.const === undefined ? null : [schema.const]);
  if (literals === null) return `${type}${otherwise}`;
  return oneOf(literals.map((one) => `${typeof one === 'string' ? `'${one}'` : String(one)}${otherwise}`));
}
