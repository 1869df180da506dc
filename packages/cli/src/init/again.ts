// Supports a repeated `idunn init`: reads the decisions in existing files, and shows how those files differ from the
// new proposal.

import { readFile } from 'node:fs/promises';
import { diff } from 'node:util';
import { type BindingResources, quoted } from '@idunn/init';
import { maskUrlPasswords } from '@idunn/kernel/text';

/** How a file that exists differs from what `init` proposes. Each line begins with `+`, `-`, a space, or is `…`. */
export interface Difference {
  readonly path: string;
  readonly lines: readonly string[];
}

const CONTEXT_LINES = 2;
const SIGNS = { 1: '-', 0: ' ', [-1]: '+' } as const;

/**
 * Returns `null` if the file does not exist. An unreadable file counts as empty, so it is never replaced without
 * asking.
 */
export const textAt = (path: string): Promise<string | null> =>
  readFile(path, 'utf8').then(
    (text) => text.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n'),
    ({ code }: NodeJS.ErrnoException) => (code === 'ENOENT' || code === 'ENOTDIR' ? null : ''),
  );

/** Masks passwords. A binding may have one in plain text: in a URL, as a parameter, or as a variable's whole value. */
const withoutPasswords = (line: string): string =>
  maskUrlPasswords(line, '***', { evenIfPort: true })
    .replace(/(password=)[^\s&;"]+/gi, '$1***')
    .replace(/^(\w*PASS(?:WORD|WD)?\s*=\s*(?:\{\s*text\s*=\s*)?)(["'])(?!\{state-).*\2/, '$1"***"');

export function changedLines(before: string, after: string): readonly string[] {
  const diffLines = diff(before.trimEnd().split('\n'), after.trimEnd().split('\n'));
  const isShown = (index: number): boolean =>
    diffLines.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1).some(([change]) => change !== 0);
  const lines = diffLines.flatMap(([change, line], index) => {
    if (isShown(index)) return [`${SIGNS[change]} ${withoutPasswords(line)}`];
    return index > 0 && isShown(index - 1) ? ['…'] : [];
  });
  return lines.at(-1) === '…' ? lines.slice(0, -1) : lines;
}

export const differencesOf = (
  files: readonly { readonly path: string; readonly text: string; readonly before: string | null }[],
): readonly Difference[] =>
  files
    .map(({ path, text, before }) => ({ path, lines: before === null ? [] : changedLines(before, text) }))
    .filter(({ lines }) => lines.length > 0);

const tableSource = (text: string, name: string): string =>
  text.split(/^(?=\[)/m).find((table) => table.startsWith(`[${name}]`)) ?? '';

/** Reads the string, or the array of strings, that a TOML text assigns to `key`. */
const stringValues = (table: string, key: string): readonly string[] => {
  const value = new RegExp(`^${key}\\s*=\\s*(\\[[^\\]]*\\]|"[^"]*"|'[^']*')`, 'm').exec(table)?.[1] ?? '';
  return [...value.matchAll(/"([^"\\]*)"|'([^']*)'/g)].map(([, double, single]) => double ?? single ?? '');
};

export const targetIn = (recipe: string | null): string | null =>
  stringValues(recipe ?? '', 'target').find((name) => /^[a-z0-9][a-z0-9-]{0,62}$/.test(name)) ?? null;

/** The origin and the ref that a binding admits, as one string for comparison. */
export const admittedIn = (binding: string): string =>
  ['origin', 'ref'].flatMap((key) => stringValues(tableSource(binding, 'source'), key)).join(' ');

/**
 * Reads the choices in a binding that `init` cannot derive from the repository, such as the address, users, state
 * location and oldest commit. A second run keeps them. The result is empty if there is no binding, or if the binding
 * belongs to another repository.
 */
export function decidedIn(
  binding: string | null,
  repository: string,
): Partial<BindingResources> & { readonly commit?: string; readonly postgres?: boolean } {
  const [source = '', route = '', workload = '', state = ''] = ['source', 'route', 'workload', 'state'].map((name) =>
    tableSource(binding ?? '', name),
  );
  const push = /^push\s*=\s*true/m.test(source);
  const hasNoRepository = /^(?:image|server)\s*=/m.test(source);
  if (!push && !hasNoRepository && !source.includes(`\norigin = ${quoted(repository)}`)) return {};

  const listen = /^listen\s*=.*/m.exec(route)?.[0] ?? '';
  const port = /\bport\s*=\s*([\d_]+)/.exec(listen)?.[1];
  const host = /\bhost\s*=\s*"([^"]+)"/.exec(listen)?.[1];
  const [commit] = stringValues(source, 'minimum_revision');
  const [stateRoot] = stringValues(state, 'root');
  const users = [...stringValues(workload, 'user'), ...stringValues(workload, 'alternate_user')];
  const domain = /^acme\s*=\s*true/m.test(tableSource(binding ?? '', 'route.tls')) ? stringValues(route, 'names') : [];
  const prefix = stringValues(route, 'prefixes');

  return {
    ...(push && { push }),
    // Keep this choice even if it is `false`, so that a service does not get a new, empty database unasked.
    postgres: /^(?:postgres\s*[=.]|\[state\.postgres\])/m.test(binding ?? ''),
    ...(commit !== undefined && { commit }),
    ...(stateRoot !== undefined && { stateRoot }),
    ...(port !== undefined && { port: Number(port.replaceAll('_', '')) }),
    ...(host !== undefined && { host }),
    ...(users.length > 0 && { users }),
    ...(domain.length > 0 && { domain }),
    ...(prefix.length > 0 && { prefix, stripPrefix: /^strip_prefix\s*=\s*true/m.test(route) }),
  };
}

/** Reads the choices that a second `init` keeps from a binding whose `node` is a cluster. */
export const clusterChoicesIn = (
  binding: string,
): { readonly replicas: number; readonly names: readonly string[] } => ({
  replicas: Number(/^replicas\s*=\s*(\d+)/m.exec(binding)?.[1] ?? 1),
  names: stringValues(tableSource(binding, 'route'), 'names'),
});

/** The host names that a binding serves entirely. Empty if it serves only some path prefixes. */
export function wholeNamesIn(binding: string): readonly string[] {
  const route = tableSource(binding, 'route');
  return stringValues(route, 'prefixes').length > 0 ? [] : stringValues(route, 'names');
}
