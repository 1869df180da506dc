import { posix } from 'node:path';
import { type Refusal, refusal } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import { refusedCell } from '../combinations/cells.ts';
import { placesOfDrivers } from '../combinations/places.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { regularFile } from '../model/artifact.ts';
import type { ArtifactSpec, Plan } from '../model/plan.ts';
import type { ArtifactFile, SealedArtifact } from '../model/sealed-release.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import type { Recipe } from '../recipe/schema.ts';

/** The router keeps each page in memory. */
const PAGE_LIMIT_BYTES = 262_144;
const OF_AN_IMAGE = 'error-pages';
export const ERROR_PAGE_NAMES = ['502', '503', '504', 'maintenance'] as const;

/** The router of the target's machine serves the pages from the release. */
export function checkErrorPages(
  { recipe: { service, artifact }, document }: RecipeDocument,
  { binding, document: bound }: BindingDocument,
): readonly ConfigFault[] {
  if (service?.error_pages === undefined) return [];
  const not = (why: string, place: readonly string[]): ConfigFault[] => [
    faultAt(document, ['service', 'error_pages'], 'invalid-value', `service.error_pages: ${why}`, bound.place(place)),
  ];
  const { route } = binding;
  if (service.image !== undefined && artifact.some(({ id }) => id === OF_AN_IMAGE)) {
    return not(`the pages of an image are the artifact "${OF_AN_IMAGE}"; give yours another id`, ['route']);
  }
  if (route?.protocol !== 'http') return not('only an HTTP route has pages; take the line out', ['route']);
  const cell = refusedCell('error-pages', placesOfDrivers(route.driver));
  if (cell === null) return [];
  const faults = not(`the driver "${route.driver}" has pages of its own; take the line out`, ['route', 'driver']);
  return faults.map((fault) => ({ ...fault, remedy: cell.wayOut }));
}

/** The router cannot read an image, so its pages are sealed from the source tree. */
export const errorPageArtifacts = ({ service }: Recipe): readonly ArtifactSpec[] =>
  service?.image === undefined || service.error_pages === undefined
    ? []
    : [{ id: OF_AN_IMAGE, path: service.error_pages, kind: 'directory' }];

export function compileErrorPages({ service }: Recipe): Pick<Plan, 'errorPages'> {
  if (service?.error_pages === undefined) return {};
  const { image, artifact, error_pages: path } = service;
  return { errorPages: image === undefined ? { artifact, path } : { artifact: OF_AN_IMAGE, path: '.' } };
}

/** The pages that a release holds, by their names without `.html`. */
export function errorPagesIn(
  { errorPages }: Pick<Plan, 'errorPages'>,
  artifacts: readonly SealedArtifact[],
): readonly (readonly [name: (typeof ERROR_PAGE_NAMES)[number], file: ArtifactFile])[] {
  const files = artifacts.find(({ id }) => id === errorPages?.artifact)?.files ?? [];
  return ERROR_PAGE_NAMES.flatMap((name) => {
    const file = regularFile(files, posix.join(errorPages?.path ?? '', `${name}.html`));
    return file === null ? [] : [[name, file] as const];
  });
}

export function whyErrorPagesUnfit(
  plan: Pick<Plan, 'errorPages'>,
  artifacts: readonly SealedArtifact[],
): Refusal | null {
  if (plan.errorPages === undefined) return null;
  const files = errorPagesIn(plan, artifacts).map(([, file]) => file);
  const large = files.find(({ bytes }) => bytes > PAGE_LIMIT_BYTES);
  if (large !== undefined) return refusal('error-pages-unusable', `${large.path} has ${large.bytes} bytes.`);
  const { artifact, path } = plan.errorPages;
  const none = `${path} of the artifact ${artifact}, which service.error_pages names, holds no page.`;
  return files.length === 0 ? refusal('error-pages-unusable', none) : null;
}
