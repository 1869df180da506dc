import { posix } from 'node:path';
import { decodeJson } from '@idunn/kernel';
import { yamlOrNone } from './declared/documents.ts';
import type { Manifest, SourceText, Workspace, WorkspacePackage } from './facts.ts';

export const WORKSPACE_FILES = /(?:^|\/)(?:package\.json|pnpm-workspace\.yaml)$/;

/**
 * Finds the nearest workspace that lists the package at `prefix`, or returns `null`. `prefix`, `tracked` and the paths
 * of `texts` are relative to the work tree's root.
 */
export function findWorkspace(
  prefix: string,
  tracked: readonly string[],
  texts: readonly SourceText[],
): Workspace | null {
  const manifests = new Map(
    texts.flatMap(({ path, text }): [string, Manifest][] => {
      const json = posix.basename(path) === 'package.json' ? decodeJson(text) : { value: null };
      return 'value' in json && typeof json.value === 'object' && json.value ? [[posix.dirname(path), json.value]] : [];
    }),
  );
  const appManifest = manifests.get(prefix);
  if (appManifest === undefined) return null;

  const between = (from: string, to: string): string => posix.relative(`/${from}`, `/${to}`);
  for (let root = prefix; root !== '.';) {
    root = posix.dirname(root);
    const manifest = manifests.get(root) ?? {};
    const yaml = texts.find(({ path }) => path === posix.join(root, 'pnpm-workspace.yaml'));
    const patterns = patternsIn(yaml === undefined ? manifest.workspaces : yamlOrNone(yaml.text)[0]);
    const members = [...manifests].filter(([directory]) => isListed(patterns, between(root, directory)));
    if (!members.some(([directory]) => directory === prefix)) continue;

    const packages = members.map(([directory, one]) => ({ path: between(prefix, directory), manifest: one }));
    const running = neededBy(appManifest, packages, ({ dependencies }) => ({ ...dependencies }));
    const building = neededBy(appManifest, packages, (one) => ({ ...one.dependencies, ...one.devDependencies }));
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

/** The workspace's packages that `first` needs, directly or not. Each comes after its own dependencies. */
function neededBy(
  first: Manifest,
  packages: readonly WorkspacePackage[],
  needs: (manifest: Manifest) => object,
): readonly WorkspacePackage[] {
  const seen = new Set([first]);
  const visit = (manifest: Manifest): WorkspacePackage[] =>
    Object.keys(needs(manifest)).flatMap((name) => {
      const dependency = packages.find((one) => one.manifest.name === name);
      if (dependency === undefined || seen.has(dependency.manifest)) return [];
      seen.add(dependency.manifest);
      return [...visit(dependency.manifest), dependency];
    });
  return visit(first);
}
