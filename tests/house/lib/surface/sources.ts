import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CALLS, type CallName } from '@idunn/schemas/calls';
import * as shapes from '@idunn/schemas/shapes';
import type { Node } from 'typescript/ast';
import {
  isCallExpression,
  isPropertyAccessExpression,
  isPropertyAssignment,
  isPropertySignatureDeclaration,
  isShorthandPropertyAssignment,
  isStringLiteral,
} from 'typescript/ast/is';
import { API, type Checker, type Program, type Symbol, SymbolFlags, type Type } from 'typescript/sync';
import { type Manifest, ROOT } from '../repository.ts';
import type { IsSurface } from './public.ts';
import { type Entries, isInside, oneOf, type Surface, type Tree } from './tree.ts';
import { TypeReader } from './types.ts';

/** The packages whose exports are recorded with their types. */
const TYPED = ['workload', 'ladder', 'client', 'kernel'];
/** Texts by code; the codes themselves are a type. */
const TEXTS: ReadonlySet<string> = new Set(['kernel.catalogue', 'kernel.catalogueByRoom']);

/** Which sources to read: by their path below `packages/`, and by their text, which is quicker than the compiler. */
type Sources = readonly [path: RegExp, text: RegExp];
const DOCUMENTS: Sources = [/^(?:cli|install|agent)\//, /'idunn\./];
const FORMATS: Sources = [/^(?!(?:cli|install|agent|simulator|web)\/)/, /\bschema[:,]/];
const ROUTES: Sources = [/^daemon\//, /['`]\/(?:v1\/|metrics)|\bserve\(/];

/** What the observer signs, each with its export of `@idunn/readiness`. No source names the two side by side. */
const OBSERVER_SIGNS = {
  'idunn.observer-welcome/v1': 'welcomeSchema',
  'idunn.observer-ack/v1': 'ackSchema',
  'idunn.observer-batch/v1': 'batchSchema',
  'idunn.present/v1': 'presentStatementSchema',
  'idunn.ready/v1': 'readyReceiptSchema',
  'idunn.ready-graph/v1': 'readyGraphSchema',
};

/** Every `idunn.NAME/vN` that the docs name. The others are Idunn's own, and golden files hold the stored ones. */
export function documentedSchemas(): ReadonlySet<string> {
  const pages = globSync(join(ROOT, 'docs/**/*.md')).map((page) => readFileSync(page, 'utf8'));
  return new Set(pages.flatMap((text) => text.match(/idunn\.[a-z-]+\/v\d+/g) ?? []));
}

/** What the sources promise, as the compiler understands them. */
export function sourceSurface(
  isSurface: IsSurface,
): Pick<Surface, 'types' | 'values' | 'exports' | 'documents' | 'formats' | 'routes'> {
  const api = new API({ cwd: ROOT });
  try {
    const config = join(import.meta.dirname, 'tsconfig.json');
    const project = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config);
    if (project === undefined) throw new Error(`${config} is no project`);
    const { checker, program } = project;
    const reader = new TypeReader(checker);
    return {
      ...readExports(reader, checker, program, isSurface),
      exports: readOtherExports(checker, program, isSurface),
      documents: entriesIn(program, DOCUMENTS, (node) => readDocument(reader, checker, node)),
      formats: readFormats(reader, checker, program),
      routes: entriesIn(program, ROUTES, (node) => readServed(node) ?? readRoute(reader, checker, node)),
    };
  } finally {
    api.close();
  }
}

function readExports(
  reader: TypeReader,
  checker: Checker,
  program: Program,
  isSurface: IsSurface,
): Pick<Surface, 'types' | 'values'> {
  const found = TYPED.flatMap(doorsOf).flatMap(({ door, file }) =>
    exported(checker, program, file)
      .map(({ name, symbol }) => ({ name: `${door}.${name}`, symbol }))
      .filter(({ name }) => isSurface(name)),
  );
  const types = found.flatMap(({ name, symbol }) =>
    (symbol.flags & SymbolFlags.Type) === 0 ? [] : [{ name, type: checker.getDeclaredTypeOfSymbol(symbol) }],
  );
  for (const { name, type } of types) reader.name(type, name);
  const values = found.flatMap(({ name, symbol }) => {
    const type = (symbol.flags & SymbolFlags.Value) === 0 ? undefined : checker.getTypeOfSymbol(symbol);
    return type === undefined ? [] : [[name, TEXTS.has(name) ? 'texts' : reader.read(type)] as const];
  });
  return {
    types: Object.fromEntries(types.map(({ name, type }) => [name, reader.read(type, name)])),
    values: Object.fromEntries(values),
  };
}

/** Of the other packages only the names are held, so that a renamed export keeps an alias. */
function readOtherExports(checker: Checker, program: Program, isSurface: IsSurface): Entries {
  const others = readdirSync(join(ROOT, 'packages')).filter((room) => !TYPED.includes(room));
  const doors = others.flatMap(doorsOf).filter(({ door }) => isSurface(door));
  const namesIn = (door: string, file: string): Tree =>
    oneOf(exported(checker, program, file).flatMap(({ name }) => (isSurface(`${door}.${name}`) ? name : [])));
  return Object.fromEntries(doors.map(({ door, file }) => [`@idunn/${door}`, namesIn(door, file)]));
}

/** What users import of a package, with the source behind it. */
function doorsOf(room: string): readonly { readonly door: string; readonly file: string }[] {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'packages', room, 'package.json'), 'utf8')) as Manifest;
  return Object.entries(manifest.exports ?? {}).flatMap(([door, where]) => {
    const source = typeof where === 'string' ? undefined : where['source'];
    if (source === undefined || door === './testing') return [];
    return [{ door: `${room}${door.slice(1)}`, file: join(ROOT, 'packages', room, source) }];
  });
}

function exported(
  checker: Checker,
  program: Program,
  file: string,
): readonly { readonly name: string; readonly symbol: Symbol }[] {
  const source = program.getSourceFile(file);
  const module = source === undefined ? undefined : checker.getSymbolAtLocation(source);
  if (module === undefined) return [];
  return checker.getExportsOfModule(module).map((one) => ({
    name: one.name,
    symbol: (one.flags & SymbolFlags.Alias) === 0 ? one : checker.getAliasedSymbol(one),
  }));
}

type Entry = readonly [name: string, tree: Tree];

/** What `read` finds in some sources. */
function entriesIn(program: Program, [place, text]: Sources, read: (node: Node) => Entry | null): Entries {
  const found: Entry[] = [];
  const visit = (node: Node): void => {
    const entry = read(node);
    if (entry !== null) found.push(entry);
    node.forEachChild(visit);
  };
  const packages = join(ROOT, 'packages/');
  const isWanted = (path: string): boolean =>
    path.startsWith(packages) && place.test(path.slice(packages.length)) && text.test(readFileSync(path, 'utf8'));
  for (const path of program.getSourceFileNames().filter(isWanted).toSorted()) {
    const source = program.getSourceFile(path);
    if (source !== undefined) visit(source);
  }
  return merged(found);
}

function merged(found: readonly Entry[]): Entries {
  const byName = Map.groupBy(found, ([name]) => name);
  return Object.fromEntries([...byName].map(([name, entries]) => [name, oneOf(entries.map(([, tree]) => tree))]));
}

/** `schema: 'idunn.NAME/v1'` in an object or an interface: a document that programs read. */
function readDocument(reader: TypeReader, checker: Checker, node: Node): Entry | null {
  if (!isPropertyAssignment(node) && !isPropertySignatureDeclaration(node)) return null;
  const name = node.name.getText() === 'schema' ? /'(idunn\.[^']+)'/.exec(node.getText())?.[1] : undefined;
  const type = name === undefined ? undefined : checker.getTypeAtLocation(node.parent);
  return name === undefined || type === undefined ? null : [name, reader.read(type)];
}

/** A document is read from its declarations. Only one that has none is read from the objects that Idunn writes. */
function readFormats(reader: TypeReader, checker: Checker, program: Program): Entries {
  const documented = documentedSchemas();
  const link = exported(checker, program, join(ROOT, 'packages/readiness/src/index.ts'));
  const outputOf = (zod: Type | undefined): Tree => {
    const tree = zod === undefined ? undefined : reader.read(zod);
    const output = tree !== undefined && isInside(tree) ? tree['schema'] : undefined;
    if (output === undefined) throw new Error(`${JSON.stringify(tree)} is no schema of zod`);
    return output;
  };
  const declared: Entry[] = Object.entries(OBSERVER_SIGNS).map(([name, shape]) => {
    const symbol = link.find((one) => one.name === shape)?.symbol;
    return [name, outputOf(symbol && checker.getTypeOfSymbol(symbol))];
  });
  const written = entriesIn(program, FORMATS, (node) => {
    const name = schemaAt(checker, node);
    const type = name === null ? undefined : checker.getTypeAtLocation(node.parent);
    if (name === null || type === undefined) return null;
    // `openEnvelope({ schema, shape })` opens a signed document. It is held even if no page names it.
    const shape = checker.getPropertyOfType(type, 'shape');
    if (shape !== undefined) declared.push([name, outputOf(checker.getTypeOfSymbol(shape))]);
    else if (!documented.has(name)) return null;
    else if (isPropertySignatureDeclaration(node)) declared.push([name, reader.read(type)]);
    else if (!node.getText().includes('z.literal(')) return [name, reader.read(type)];
    // A shape outside a call of zod is that of a file which people write, and `files` holds its fields.
    else if (!isCallExpression(node.parent.parent)) declared.push([name, 'file']);
    else declared.push([name, outputOf(checker.getTypeAtLocation(node.parent.parent))]);
    return null;
  });
  return { ...written, ...merged(declared) };
}

/** The name that a field `schema` holds: a text, a constant, or `z.literal` of either. */
function schemaAt(checker: Checker, node: Node): string | null {
  const isField =
    isPropertyAssignment(node) || isShorthandPropertyAssignment(node) || isPropertySignatureDeclaration(node);
  if (!isField || node.name.getText() !== 'schema') return null;
  const type = checker.getTypeAtLocation(isPropertyAssignment(node) ? node.initializer : node.name);
  const text = type === undefined ? '' : checker.typeToString(type);
  return /^(?:ZodLiteral<)?"(idunn\.[^"]+)">?$/.exec(text)?.[1] ?? null;
}

/** `serve('NAME', …)`: the route of that call, with the parameters that the daemon parses for it. */
function readServed(node: Node): Entry | null {
  if (!isCallExpression(node) || node.expression.getText() !== 'serve') return null;
  const [name] = node.arguments;
  if (name === undefined || !isStringLiteral(name) || !(name.text in CALLS)) return null;
  const { route, query } = CALLS[name.text as CallName];
  const texts = (names: readonly string[]): Tree => Object.fromEntries(names.map((one) => [one, 'string']));
  const inPath = route.match(/(?<=:)\w+/g);
  const byName = { ...shapes };
  const fields = query === null ? [] : Object.entries<{ _zod: { optin?: string | undefined } }>(byName[query].shape);
  const inQuery = fields.map(([field, { _zod }]) => (_zod.optin === undefined ? field : `${field}?`));
  const asked = { ...(inPath && { Params: texts(inPath) }), ...(query && { 'Querystring?': texts(inQuery) }) };
  // The records say only 'route' where a release did not declare the parameters.
  return [route, oneOf(['route', asked])];
}

/** `server.get<{ Querystring: … }>('/v1/…', …)`. */
function readRoute(reader: TypeReader, checker: Checker, node: Node): Entry | null {
  if (!isCallExpression(node) || !isPropertyAccessExpression(node.expression)) return null;
  const [path] = node.arguments;
  if (path === undefined || !isStringLiteral(path) || !path.text.startsWith('/')) return null;
  const generics = node.typeArguments?.[0];
  const asked = generics === undefined ? undefined : checker.getTypeFromTypeNode(generics);
  return [
    `${node.expression.name.text.toUpperCase()} ${path.text}`,
    asked === undefined ? 'route' : reader.read(asked),
  ];
}
