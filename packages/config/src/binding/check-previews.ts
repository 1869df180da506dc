import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import type { BindingShape } from './schema.ts';

/** Checks that a service can have previews, and that no copy of its data goes unscrubbed by oversight. */
export function checkPreviews(document: Document, binding: Sections<BindingShape>): readonly ConfigFault[] {
  const { previews, route } = binding;
  if (previews === undefined) return [];
  const { value } = document;
  const has = (table: string, key: string): boolean => Object.hasOwn(Object(value[table]), key);
  const faults: ConfigFault[] = [];
  const addFault = (key: string | null, code: ConfigFault['code'], text: string): void => {
    const path = key === null ? ['previews'] : ['previews', key];
    faults.push(faultAt(document, path, code, `${path.join('.')}${text}`));
  };

  if (previews.data === 'copy' && previews.scrub === undefined && previews.neutralise.length === 0) {
    const advice = 'Add scrub = ["bin/scrub"] or neutralise statements, or scrub = false if any branch may read it all';
    addFault(
      'scrub',
      'missing-field',
      ` is missing: data = "copy" gives production’s data to unreviewed code. ${advice}`,
    );
  }
  const copyOnlyFields = {
    scrub: previews.scrub !== undefined,
    neutralise: previews.neutralise.length > 0,
    uploads: previews.uploads,
  };
  for (const [key, isSet] of Object.entries(copyOnlyFields))
    if (isSet && previews.data !== 'copy') addFault(key, 'invalid-value', ': it needs data = "copy"');

  for (const key of ['container', 'private_images'])
    if (has('previews', key) && value['compose'] === undefined)
      addFault(key, 'invalid-value', ': only a Compose project has it');
  if (has('previews', 'certificate') !== has('previews', 'key'))
    addFault(
      has('previews', 'key') ? 'certificate' : 'key',
      'missing-field',
      ' is missing: certificate and key go together',
    );

  if (!has('source', 'origin')) addFault(null, 'invalid-value', ': branches need a Git repository in source.origin');
  if (value['route'] === undefined || route?.protocol === 'tcp')
    addFault(null, 'invalid-value', ': only a service with an HTTP [route] has previews');
  if (value['preview_of'] !== undefined) addFault(null, 'invalid-value', ': a preview has no previews of its own');
  return faults;
}
