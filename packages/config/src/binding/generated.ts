import { parseServer, SERVER_KINDS } from '@idunn/kernel';
import { z } from 'zod';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { IMAGE_FORM, parseImageName } from '../names/reference.ts';

/** The keys of `[source]` that replace the repository. `generated/` gives each its source. */
export const generatedShape = {
  image: z
    .string()
    .refine((text) => parseImageName(text) !== null, IMAGE_FORM)
    .optional(),
  /** A server that Idunn runs, in place of a repository. */
  server: z
    .string()
    .refine((text) => parseServer(text) !== null, `${SERVER_KINDS.join(', ')}, or with a version: "postgres:17"`)
    .optional(),
} as const;

type Generator = keyof typeof generatedShape;

/** The other keys of `[source]` that each of them may have. */
const BESIDE: Readonly<Record<Generator, readonly string[]>> = { image: ['poll', 'fallback'], server: [] };

/** The key that generates this `[source]`, if any. */
export const generatorOf = (source: unknown): Generator | undefined =>
  (Object.keys(generatedShape) as Generator[]).find((key) => Object(source)[key] !== undefined);

export const isFromGit = (source: { readonly package?: string | undefined }): boolean =>
  source.package === undefined && generatorOf(source) === undefined;

export function checkGenerated(document: Document, generator: Generator): readonly ConfigFault[] {
  const idle = Object.keys(Object(document.value['source']))
    .filter((field) => field !== generator && !BESIDE[generator].includes(field))
    .map((field) => ['source', field]);
  return [...idle, ...('prebuilt' in document.value ? [['prebuilt']] : [])].map((path) =>
    faultAt(document, path, 'invalid-value', `${path.join('.')}: it does not go with source.${generator}`),
  );
}
