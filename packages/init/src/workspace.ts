import { posix } from 'node:path';
import { decodeJson } from '@idunn/kernel';
import { yamlOrNone } from './declared/documents.ts';
import type { Manifest, SourceText, Workspace, WorkspacePackage } from './facts.ts';

export const WORKSPACE_FILES = /(?:^|\/)(?:package\.json|pnpm-workspace\.yaml)$/;

/**
 * `prefix`, `tracked` and the paths of `texts` are relative to the work tree's root. The nearest enclosing workspace is
 * used.
 */
export function findWorkspace(
  prefix: string,
  tracked: readonly string[],
  texts: readonly SourceText[],
): Workspace | null {
  const manifests = new Map(
    texts.flatMap(({ path, text }): [string, Manifest][] => {
      const read = posix.basename(path) === 'package.json' ? decodeJson(text) : { value: null };
      return 'value' in read && typeof read.value === 'object' && read.value ? [[posix.dirname(path), read.value]] : [];
    }),
  );
  const own = manifests.get(prefix);
  if (own === undefined) return null;
  const between = (from: string, to: string): string => posix.relative(`/${from}`, `/${to}`);
  for (let root = prefix; root !== '.'; ) {
    root = posix.dirname(root);
    const manifest = manifests.get(root) ?? {};
    const yaml = texts.find(({ path }) => path === posix.join(root, 'pnpm-workspace.yaml'));
    const patterns = patternsIn(yaml === undefined ? manifest.workspaces : yamlOrNone(yaml.text)[0]);
    const members = [...manifests].filter(([directory]) => isListed(patterns, between(root, directory)));
    if (!members.some(([directory]) => directory === prefix)) continue;
    const packages = members.map(([directory, one]) => ({ path: between(prefix, directory), manifest: one }));
    const running = neededBy(own, packages, ({ dependencies }) => ({ ...dependencies }));
    const building = neededBy(own, packages, (one) => ({ ...one.dependencies, ...one.devDependencies }));
    return {
      root: { path: between(prefix, root), manifest },
      member: between(root, prefix),
      rootFiles: tracked.filter((path) => posix.dirname(path) === root).map((path) => posix.basename(path)),
      needed: building.map((one) => ({ ...one, atRunTime: running.includes(one) })),
    };
  }
  return null;
}

/** npm takes a list, pnpm takes `{ "packages": […] }`, and Yarn takes both. */
function patternsIn(workspaces: unknown): readonly string[] {
  const listed =
    typeof workspaces === 'object' && workspaces && 'packages' in workspaces ? workspaces.packages : workspaces;
  return Array.isArray(listed) ? listed.filter((one) => typeof one === 'string') : [];
}

function isListed(patterns: readonly string[], directory: string): boolean {
  const matches = (pattern: string): boolean => posix.matchesGlob(directory, posix.join(pattern, '.'));
  const excluded = patterns.filter((one) => one.startsWith('!')).map((one) => one.slice(1));
  return patterns.some((one) => !one.startsWith('!') && matches(one)) && !excluded.some(matches);
}

function neededBy(
  first: Manifest,
  packages: readonly WorkspacePackage[],
  needs: (manifest: Manifest) => object,
): readonly WorkspacePackage[] {
  const seen = new Set([first]);
  const visit = (manifest: Manifest): WorkspacePackage[] =>
    Object.keys(needs(manifest)).flatMap((name) => {
      const found = packages.find((one) => one.manifest.name === name);
      if (found === undefined || seen.has(found.manifest)) return [];
      seen.add(found.manifest);
      return [...visit(found.manifest), found];
    });
  return visit(first);
}
