import { DIGEST_PATTERN } from '@idunn/kernel';
import { z } from 'zod';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { isRepository, REPOSITORY_FORM, TAG_PATTERN } from '../names/reference.ts';

/** The fields of a `[source]` that is a package. */
export const packageShape = {
  package: z.string().refine(isRepository, `${REPOSITORY_FORM}; a tag or digest has its own field`).optional(),
  tag: z.string().regex(TAG_PATTERN, 'up to 128 letters, digits and "_.-"').optional(),
  digest: z.string().regex(DIGEST_PATTERN, 'sha256: and 64 hexadecimal digits').optional(),
} as const;

/** A source is either a package or Git commits, and may have only the fields of one kind. */
export function checkPackage(document: Document): readonly ConfigFault[] {
  const source = document.value['source'];
  if (typeof source !== 'object' || source === null) return [];
  const not = (path: readonly string[], why: string): ConfigFault =>
    faultAt(document, path, 'invalid-value', `${path.join('.')}: ${why}`);
  const missing = (field: string, why = ''): ConfigFault =>
    faultAt(document, ['source', field], 'missing-field', `source.${field} is missing${why}`);
  const isOwn = (field: string): boolean => Object.hasOwn(packageShape, field);
  const fields = Object.keys(source);
  if (!('package' in source)) {
    const idle = fields.filter(isOwn).map((field) => not(['source', field], 'there is no source.package'));
    return 'minimum_revision' in source ? idle : [...idle, missing('minimum_revision')];
  }
  return [
    ...fields.flatMap((field) => (isOwn(field) ? [] : not(['source', field], 'it is for commits, not for a package'))),
    ...('tag' in source || 'digest' in source ? [] : [missing('tag', ': a package needs a tag or a digest')]),
    ...('tag' in source && 'digest' in source ? [not(['source', 'tag'], 'there is a digest; name only one')] : []),
    ...('prebuilt' in document.value ? [not(['prebuilt'], 'a package brings the artifacts')] : []),
  ];
}
