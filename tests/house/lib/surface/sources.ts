import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Node } from 'typescript/unstable/ast';
import {
  isCallExpression,
  isPropertyAccessExpression,
  isPropertyAssignment,
  isPropertySignatureDeclaration,
  isStringLiteral,
} from 'typescript/unstable/ast/is';
import { API, type Checker, type Program, type Symbol, SymbolFlags } from 'typescript/unstable/sync';
import { type Manifest, ROOT } from '../repository.ts';
import { type Entries, oneOf, type Surface, type Tree } from './tree.ts';
import { TypeReader } from './types.ts';

/** The packages that the docs tell users to import. */
const PUBLIC = ['workload', 'ladder', 'client', 'kernel'];
/** Texts by code; the codes themselves are a type. */
const TEXTS: ReadonlySet<string> = new Set(['kernel.catalogue', 'kernel.catalogueByRoom']);

/** Where the command writes its documents, and where the API has its routes. */
const DOCUMENTS = join(ROOT, 'packages/cli/src/');
const ROUTES = join(ROOT, 'packages/daemon/src/api/');

/** What the sources promise, as the compiler understands them. */
export function sourceSurface(): Omit<Surface, 'commands' | 'files'> {
  const api = new API({ cwd: ROOT });
  try {
    const config = join(import.meta.dirname, 'tsconfig.json');
    const project = api.updateSnapshot({ openProjects: [config] }).getProject(config);
    if (project === undefined) throw new Error(`${config} is no project`);
    const { checker, program } = project;
    const reader = new TypeReader(checker);
    return {
      ...readExports(reader, checker, program),
      exports: readOtherExports(checker, program),
      documents: entriesBelow(program, DOCUMENTS, (node) => readDocument(reader, checker, node)),
      routes: entriesBelow(program, ROUTES, (node) => readRoute(reader, checker, node)),
    };
  } finally {
    api.close();
  }
}

function readExports(reader: TypeReader, checker: Checker, program: Program): Pick<Surface, 'types' | 'values'> {
  const found = PUBLIC.flatMap(doorsOf).flatMap(({ door, file }) =>
    exported(checker, program, file).map(({ name, symbol }) => ({ name: `${door}.${name}`, symbol })),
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
function readOtherExports(checker: Checker, program: Program): Entries {
  const others = readdirSync(join(ROOT, 'packages')).filter((room) => !PUBLIC.includes(room));
  const namesIn = (file: string): Tree => oneOf(exported(checker, program, file).map(({ name }) => name));
  return Object.fromEntries(others.flatMap(doorsOf).map(({ door, file }) => [`@idunn/${door}`, namesIn(file)]));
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

/** What `read` finds in the sources below a folder. */
function entriesBelow(program: Program, folder: string, read: (node: Node) => Entry | null): Entries {
  const found: Entry[] = [];
  const visit = (node: Node): void => {
    const entry = read(node);
    if (entry !== null) found.push(entry);
    node.forEachChild(visit);
  };
  for (const path of program.getSourceFileNames().filter((one) => one.startsWith(folder))) {
    const source = program.getSourceFile(path);
    if (source !== undefined) visit(source);
  }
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
