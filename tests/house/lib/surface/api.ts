import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../repository.ts';
import { imported, type Schema, treeOf } from './files.ts';
import type { Entries, Surface, Tree } from './tree.ts';

type Content = Readonly<Record<string, { readonly schema?: Schema }>>;

interface Operation {
  readonly operationId: string;
  readonly parameters: readonly { name: string; in: string; required: boolean; schema: Schema }[];
  readonly requestBody?: { readonly content: Content };
  readonly responses: { readonly 200: { readonly content: Content } };
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

/** The API as its OpenAPI document describes it. A test of the daemon holds that document against the server. */
export async function apiSurface(): Promise<Pick<Surface, 'types' | 'requests' | 'answers'>> {
  const document = await imported<() => Document>('daemon/src/access/api/openapi/document.ts', 'openApiDocument');
  const { paths, components } = document();
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(
      ([method, operation]) => [`${method.toUpperCase()} ${path.replaceAll(/\{(\w+)\}/g, ':$1')}`, operation] as const,
    ),
  );
  return {
    types: Object.fromEntries(Object.entries(components.schemas).map(([name, one]) => [`api.${name}`, treeOf(one)])),
    requests: Object.fromEntries(operations.map(([route, operation]) => [route, requestOf(operation)])),
    answers: Object.fromEntries(operations.map(([route, { responses }]) => [route, byType(responses[200].content)])),
  };
}

function requestOf({ operationId, parameters, requestBody }: Operation): Tree {
  const query = parameters.filter((one) => one.in === 'query');
  return {
    // A generated client names its function by it.
    operationId,
    ...Object.fromEntries(query.map((one) => [`query ${one.name}${one.required ? '' : '?'}`, treeOf(one.schema)])),
    ...(requestBody && { body: byType(requestBody.content) }),
  };
}

const byType = (content: Content): Tree =>
  Object.fromEntries(Object.entries(content).map(([type, { schema = {} }]) => [type, treeOf(schema)]));

/** What each gate lets through. Of the page also the role that a route needs, where that is fixed. */
export async function permitEntries(commands: Entries): Promise<Entries> {
  const page = await imported<object>('daemon/src/access/page/permit.ts', 'ROUTES');
  const tenant = await imported<object>('daemon/src/access/tenants/permit.ts', 'TENANT_ROUTES');
  const views = readFileSync(join(ROOT, 'packages/daemon/src/access/tenants/views.ts'), 'utf8');
  const ofTenant = await imported<ReadonlySet<string>>('cli/src/tenant.ts', 'TENANT_COMMANDS');
  const isRemote = await imported<(command: string, options: []) => boolean>(
    'cli/src/remote/reach.ts',
    'worksRemotely',
  );
  const words = Object.keys(commands).map((name) => name.slice('idunn '.length));
  const open = [
    ...Object.keys(tenant).map((route) => `a tenant's ${route}`),
    ...(views.match(/(?<=')\/v1\/[^']+/g) ?? []).map((path) => `a tenant's GET ${path}`),
    ...[...ofTenant].map((command) => `idunn --socket ${command}`),
    ...words.filter((command) => isRemote(command, [])).map((command) => `idunn --host ${command}`),
  ];
  return Object.fromEntries([
    ...Object.entries(page).map(([route, role]) => [`the page's ${route}`, typeof role === 'string' ? role : 'open']),
    ...open.map((name) => [name, 'open']),
  ]) as Entries;
}
