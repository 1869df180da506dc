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
  const invalid = (path: readonly string[], why: string): ConfigFault =>
    faultAt(document, path, 'invalid-value', `${path.join('.')}: ${why}`);
  const missing = (field: string, why = ''): ConfigFault =>
    faultAt(document, ['source', field], 'missing-field', `source.${field} is missing${why}`);
  const isPackageField = (field: string): boolean => Object.hasOwn(packageShape, field);

  const fields = Object.keys(source);
  if (!('package' in source)) {
    const strayFieldFaults = fields
      .filter(isPackageField)
      .map((field) => invalid(['source', field], 'there is no source.package'));
    return 'minimum_revision' in source ? strayFieldFaults : [...strayFieldFaults, missing('minimum_revision')];
  }
  return [
    ...fields.flatMap((field) =>
      isPackageField(field) ? [] : invalid(['source', field], 'it is for commits, not for a package'),
    ),
    ...('tag' in source || 'digest' in source ? [] : [missing('tag', ': a package needs a tag or a digest')]),
    ...('tag' in source && 'digest' in source ? [invalid(['source', 'tag'], 'there is a digest; name only one')] : []),
    ...('prebuilt' in document.value ? [invalid(['prebuilt'], 'a package brings the artifacts')] : []),
  ];
}
