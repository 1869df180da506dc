import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import { duplicates } from '../recipe/checks.ts';
import type { BindingShape } from './schema.ts';

export function checkGraph(document: Document, binding: Sections<BindingShape>): readonly ConfigFault[] {
  const { external_capability: external = [], credential = [], capabilities } = binding;
  return [
    ...duplicates(document, ['external_capability'], external, 'name'),
    // I4: an address is only configuration. Only a probe shows that a provider responds there.
    ...external.flatMap(({ name, health: probe }, index) => {
      const message = `external_capability "${name}" has no health, such as health = { kind = "tcp" }`;
      return probe === undefined ? faultAt(document, ['external_capability', index], 'missing-field', message) : [];
    }),
    ...credential.flatMap(({ capability }, index) => {
      // A service that offers no capability can still be linked to, under any name.
      if (!capabilities?.length || capabilities.includes(capability)) return [];
      const message = `credential for "${capability}", which is not among capabilities`;
      return faultAt(document, ['credential', index, 'capability'], 'undefined-reference', message);
    }),
  ];
}
