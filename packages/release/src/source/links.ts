import { posix } from 'node:path';

const HOPS_LIMIT = 40;

/**
 * Whether the link at `path` resolves inside the tree. It is resolved step by step, as the kernel would, because an
 * intermediate name may itself be a link. `links` maps each link's path to its target, all relative to the tree.
 */
export function staysInside(links: ReadonlyMap<string, string>, path: string): boolean {
  let hops = 0;
  const walk = (from: readonly string[], target: string): readonly string[] | null => {
    if (posix.isAbsolute(target)) return null;
    let current = from;
    for (const name of target.split('/')) {
      if (name === '' || name === '.') continue;
      if (name === '..') {
        if (current.length === 0) return null;
        current = current.slice(0, -1);
        continue;
      }
      const linkTarget = links.get([...current, name].join('/'));
      if (linkTarget === undefined) {
        current = [...current, name];
        continue;
      }
      hops += 1;
      const resolved = hops > HOPS_LIMIT ? null : walk(current, linkTarget);
      if (resolved === null) return null;
      current = resolved;
    }
    return current;
  };
  return walk([], path) !== null;
}

const PYTHON = /^\/(?:.*\/)?(?:python|pypy)[\d.]*t?$/;

/**
 * Whether an artifact may contain the link. Only a virtual environment's links to its interpreter may point outside.
 * Idunn never follows those: it starts the interpreter that the binding allows. `has` says whether a path is in the
 * artifact.
 */
export function isSealable(links: ReadonlyMap<string, string>, path: string, has: (path: string) => boolean): boolean {
  if (staysInside(links, path)) return true;
  const directory = posix.dirname(path);
  if (posix.basename(directory) !== 'bin' || !has(posix.join(directory, '../pyvenv.cfg'))) return false;
  // Follow the links within `bin`, such as `python` to `python3`, until one leaves that directory.
  let target = links.get(path);
  for (let hops = 0; target !== undefined && !target.includes('/') && hops < HOPS_LIMIT; hops++)
    target = links.get(`${directory}/${target}`);
  return PYTHON.test(target ?? '');
}
