// Rewrites the paths in a model's `build` sections, so that they point into the build's working directory, the stage.
import { isAbsolute, join, resolve } from 'node:path';
import type { ContextUse } from '../../build/dockerfile/clone.ts';
import { textInTree } from '../../build/dockerfile/context.ts';
import { type DockerfileFacts, declaredArgs, factsOf, UNKNOWN_DOCKERFILE } from '../../build/dockerfile/facts.ts';
import { escaped, unescaped } from '../model.ts';
import { placeOfPath } from '../names.ts';
import type { BuildSection } from './builds.ts';

/** A model's path, relative to the repository. It is `null` for a URL, and for a path outside the repository. */
export function inTree(path: string): string | null {
  const place = isAbsolute(path) ? placeOfPath(unescaped(path)) : null;
  return place?.kind === 'tree' ? place.inTree : null;
}

/**
 * If a value of the model is a path in the repository, returns its path in the stage. Other values stay as they are.
 */
export function stagedPath(tree: string, text: string): string {
  const path = inTree(text);
  return path === null ? text : escaped(join(tree, path));
}

export function stagedSection(tree: string, section: BuildSection): BuildSection {
  const { context, dockerfile, additional_contexts: further } = section;
  const entries = Object.entries(further ?? {}).map(([name, value]) => [name, stagedPath(tree, value)]);
  return {
    ...section,
    context: stagedPath(tree, context),
    // Resolve the path before translating it, so that `..` means what it meant when the grants were checked, and cannot
    // lead into the stage (I11).
    ...(dockerfile && isAbsolute(context) && { dockerfile: stagedPath(tree, resolve(context, dockerfile)) }),
    ...(further !== undefined && { additional_contexts: Object.fromEntries(entries) }),
  };
}

export const dockerfileOf = ({ context, dockerfile = 'Dockerfile' }: BuildSection): string | null =>
  isAbsolute(context) ? inTree(resolve(context, dockerfile)) : null;

export async function readFacts(tree: string, section: BuildSection): Promise<DockerfileFacts> {
  const { dockerfile_inline: inline, target, args = {} } = section;
  const file = dockerfileOf(section);
  const text = inline === undefined ? file && (await textInTree(tree, file)) : unescaped(inline);
  const values = Object.entries(args).flatMap(([name, value]) =>
    value === null ? [] : [[name, unescaped(value)] as const],
  );
  return text ? factsOf(text, target || undefined, new Map(values)) : UNKNOWN_DOCKERFILE;
}

/** Passes each variable that the Dockerfile declares as `ARG`. Without a compose file, nothing else names them. */
export async function withDeclaredArgs(
  tree: string,
  section: BuildSection,
  variables: Readonly<Record<string, string>>,
): Promise<BuildSection> {
  const text = (await textInTree(tree, dockerfileOf(section) ?? '')) ?? '';
  const declared = declaredArgs(text);
  const given = Object.entries(variables).filter(([name]) => declared.has(name));
  return { ...section, args: Object.fromEntries(given.map(([name, value]) => [name, escaped(value)])) };
}

/** The contexts of a build that lie in the tree. Only the main one takes the Dockerfile's own ignore file. */
export function contextsOf(section: BuildSection, facts: DockerfileFacts): readonly ContextUse[] {
  return [section.context, ...Object.values(section.additional_contexts ?? {})].flatMap((written, at) => {
    const context = inTree(written);
    if (context === null) return [];
    if (at === 0) return { context, dockerfile: dockerfileOf(section), facts };
    return { context, dockerfile: null, facts: UNKNOWN_DOCKERFILE };
  });
}
