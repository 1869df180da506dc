// Reads which images and files a Dockerfile uses. Only the container engine decides whether the file is valid.
import { posix } from 'node:path';
import {
  contextPathsRead,
  type Dockerfile,
  DockerfileFault,
  ignoring,
  originsOf,
  readDockerfile,
} from '@idunn/kernel/dockerfile';

export interface DockerfileFacts {
  /** The full references of the images that the Dockerfile builds on or copies from. */
  readonly images: readonly string[];
  /** The path patterns that the Dockerfile reads from its context. `null` means that it may read anything. */
  readonly reads: readonly string[] | null;
}

export const UNKNOWN_DOCKERFILE: DockerfileFacts = { images: [], reads: null };

export function factsOf(text: string, stage: string | undefined, args: ReadonlyMap<string, string>): DockerfileFacts {
  let dockerfile: Dockerfile;
  try {
    dockerfile = readDockerfile(text, { stage, args, architecture: process.arch });
  } catch (error) {
    if (error instanceof DockerfileFault) return UNKNOWN_DOCKERFILE;
    throw error;
  }
  const images = originsOf(dockerfile).flatMap((origin) => (origin.kind === 'image' ? origin.image.reference : []));
  const instructions = dockerfile.stages.flatMap((buildStage) => buildStage.instructions);
  const reads = instructions.flatMap(contextPathsRead);
  // A Dockerfile that reads nothing itself may rely on its base image's ONBUILD, which could read anything.
  const mayReadAnything = reads.length === 0 || instructions.some(({ keyword }) => keyword === 'ONBUILD');
  // A path with a variable, a quote or an escape is not resolved here, so it could name any file.
  return { images, reads: mayReadAnything || reads.some((path) => /[$"'\\]/.test(path)) ? null : reads };
}

/** The context paths that the Dockerfile reads and that explicitly name a `.git` directory. */
export const gitPathsOf = ({ stages }: Dockerfile): readonly string[] =>
  stages
    .flatMap(({ instructions }) => instructions.flatMap(contextPathsRead))
    .filter((path) => path.split('/').includes('.git'));

export function declaredArgs(text: string): ReadonlySet<string> {
  const lines = text.replaceAll(/\\\r?\n/g, ' ').match(/(?<=^[ \t]*ARG[ \t]).*/gim) ?? [];
  return new Set(lines.flatMap((line) => line.replaceAll(/"[^"]*"|'[^']*'/g, '').match(/(?<=^|\s)\w+/g) ?? []));
}

/** Whether the build may read this directory of its context, or something in it. */
export function mayRead({ reads }: DockerfileFacts, directory: string): boolean {
  const depth = directory.split('/').length;
  const matches = (source: string): boolean => {
    const pattern = posix
      .resolve('/', source)
      .split('/')
      .slice(0, depth + 1)
      .join('/');
    // A pattern with `**` or brackets is assumed to match.
    return pattern === '/' || /\*\*|\[/.test(pattern) || ignoring(pattern).ignores(directory);
  };
  return reads === null || reads.some(matches);
}
