import { isWithin } from '@idunn/kernel';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { fieldName, type Path } from '../document/path.ts';
import type { Sections } from '../document/sections.ts';
import { programsAsked, type RecipeShape } from './schema.ts';

type RecipeSections = Sections<RecipeShape>;

interface AskedPath {
  readonly at: Path;
  readonly path: string;
}

/** Every scratch path and store mount, with its location in the file. */
export const writableAsked = ({ service, state }: Pick<RecipeSections, 'service' | 'state'>): readonly AskedPath[] => [
  ...(service?.scratch ?? []).map((path, index) => ({ at: ['service', 'scratch', index], path })),
  ...(state?.store ?? []).flatMap(({ mount }, index) =>
    mount === undefined ? [] : [{ at: ['state', 'store', index, 'mount'], path: mount }],
  ),
];

/**
 * Checks scratch paths and store mounts. They must be absolute for an image, and otherwise relative to the artifact.
 */
export function checkWritable(document: Document, recipe: RecipeSections): readonly ConfigFault[] {
  const { service } = recipe;
  if (service === undefined) return [];
  const all = writableAsked(recipe);
  return all.flatMap(({ at, path }, index) => {
    const why = service.image === undefined ? whyUnfit(path, all.slice(0, index), recipe) : whyNotInImage(path);
    return why === null ? [] : [faultAt(document, at, 'invalid-value', `${fieldName(at)}: ${why}`)];
  });
}

const whyNotInImage = (path: string): string | null =>
  path.startsWith('/') ? null : `a path in an image is absolute, such as "/app/${path}"`;

function whyUnfit(path: string, earlier: readonly AskedPath[], recipe: RecipeSections): string | null {
  const { service, artifact = [] } = recipe;
  if (path.startsWith('/')) return 'only a service with an image has absolute paths; name one in the artifact';
  if (artifact.some(({ id, kind }) => id === service?.artifact && kind === 'file')) {
    return `the artifact "${service?.artifact}" is one file, and holds no further path`;
  }
  const other = earlier.find((one) => isWithin(path, one.path) || isWithin(one.path, path));
  if (other !== undefined) return `"${path}" overlaps "${other.path}" of ${fieldName(other.at)}; keep the outer one`;

  // I2: no program may start from a writable file.
  const started = programsAsked(recipe)
    .flatMap((one) => [one, { ...one.becomes, artifact: one.becomes?.artifact ?? one.artifact }])
    .flatMap((one) => (one.artifact === service?.artifact ? (one.path ?? []) : []));
  const sealed = [...started, service?.cwd ?? ''].find((one) => isWithin(one, path));
  return sealed === undefined
    ? null
    : `"${path}" holds "${sealed}", which must stay as it was built; name only the directory that is written`;
}
