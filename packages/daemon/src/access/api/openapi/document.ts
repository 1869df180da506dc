import { API_VERSION } from '@idunn/client';
import * as shapes from '@idunn/schemas';
import { type ApiCall, CALL_GROUPS, LOGIN } from '@idunn/schemas/calls';
import { z } from 'zod';
import { shapeOf } from '../serve.ts';

type JsonSchema = z.core.JSONSchema.BaseSchema;

const COMPONENTS = '#/components/schemas/';
/** Removes zod's noise: a long pattern for each format, and the safe-integer bounds of each integer. */
const brief = ({ jsonSchema }: { jsonSchema: JsonSchema }): void => {
  if (jsonSchema.format === 'date-time') delete jsonSchema.pattern;
  if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum;
  if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
};
/** `input` lets a response gain fields in a later release. A strict request still rejects unknown fields. */
const WRITING = { io: 'input', override: brief } as const;

const capital = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1);

/** The API in OpenAPI 3.1. */
export function openApiDocument(): Record<string, unknown> {
  const registry = z.registry<{ id: string }>();
  for (const [name, shape] of Object.entries(shapes)) {
    if (shape instanceof z.ZodObject || shape instanceof z.ZodUnion) registry.add(shape, { id: capital(name) });
  }
  const refTo = (shape: z.ZodType, id: string): JsonSchema => {
    if (!registry.has(shape)) registry.add(shape, { id });
    return { $ref: `${COMPONENTS}${registry.get(shape)?.id}` };
  };
  const paths: Record<string, Record<string, unknown>> = {};
  const groups = { ...CALL_GROUPS, 'Login, at the page’s address': LOGIN };
  for (const [tag, operations] of Object.entries(groups)) {
    for (const [operationId, operation] of Object.entries(operations)) {
      const [method = '', path = ''] = operation.route.split(' ');
      const described = describe(operation, (shape, part) => refTo(shape, capital(operationId) + part));
      (paths[path.replaceAll(/:(\w+)/g, '{$1}')] ??= {})[method.toLowerCase()] = {
        operationId,
        tags: [tag],
        ...described,
      };
    }
  }
  const refusal = { 'application/json': { schema: refTo(shapes.problem, 'Problem') } };
  return {
    openapi: '3.1.0',
    info: {
      title: 'Idunn',
      version: String(API_VERSION),
      description:
        'HTTP/1.1 on operator.sock in the runtime directory of a fleet. Whoever can open it is the operator. ' +
        'At the page’s address a request needs the cookie of a login, and its key as the header idunn-session-key.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    tags: Object.keys(groups).map((name) => ({ name })),
    paths,
    components: {
      responses: { Refusal: { description: 'A refusal, with its code, reason and remedy.', content: refusal } },
      schemas: componentsOf(registry),
    },
  };
}

function describe(
  { route, summary, query, body, answer, as }: ApiCall,
  refTo: (shape: z.ZodType, part: 'Request' | 'Answer') => JsonSchema,
): Record<string, unknown> {
  const inPath = [...route.matchAll(/:(\w+)/g)].map(([, name]) => ({
    name,
    in: 'path',
    required: true,
    schema: { type: 'string' },
  }));
  const { properties = {}, required = [] } = query === null ? {} : z.toJSONSchema(shapeOf(query), WRITING);
  const inQuery = Object.entries(properties).map(([name, schema]) => ({
    name,
    in: 'query',
    required: required.includes(name),
    schema,
  }));
  const content =
    body === 'bytes'
      ? { 'application/octet-stream': {} }
      : body && { 'application/json': { schema: refTo(shapeOf(body), 'Request') } };
  const isStream = as === 'text/event-stream' || as === 'application/x-ndjson';
  return {
    summary,
    parameters: [...inPath, ...inQuery],
    ...(content && { requestBody: { required: true, content } }),
    responses: {
      200: {
        description: isStream ? 'A stream. The schema is that of each message or line.' : 'The answer.',
        content: { [as ?? 'application/json']: { schema: refTo(shapeOf(answer), 'Answer') } },
      },
      default: { $ref: '#/components/responses/Refusal' },
    },
  };
}

function componentsOf(registry: z.core.$ZodRegistry<{ id: string }>): Record<string, unknown> {
  const { schemas } = z.toJSONSchema(registry, { ...WRITING, uri: (id) => COMPONENTS + id });
  // Only z.json() refers to itself, and zod gives each use of it a name of its own. It means any value.
  const { __shared: _, ...named } = schemas;
  const plain = JSON.stringify(named, (key, value: unknown) => {
    if (key === '$schema' || key === '$id') return undefined;
    return String((value as JsonSchema | null)?.$ref).includes('__shared') ? {} : value;
  });
  return JSON.parse(plain) as Record<string, unknown>;
}
