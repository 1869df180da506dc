import { SERVERS } from '@idunn/kernel';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import { isServerKind } from '../traits.ts';
import type { RecipeShape } from './schema.ts';

/** A store in the state root has a path. A store in a server has none, and a service has at most one. */
export function checkStores(document: Document, { state, health }: Sections<RecipeShape>): ConfigFault[] {
  const stores = state?.store ?? [];
  const firstServerIndex = stores.findIndex(({ kind }) => isServerKind(kind));
  return stores.flatMap(({ kind, path, mount }, index) => {
    const fault = (field: string, code: ConfigFault['code'], text: string): ConfigFault[] => [
      faultAt(document, ['state', 'store', index, field], code, `state.store[${index}].${field}${text}`),
    ];
    if (!isServerKind(kind)) return path === '' ? fault('path', 'missing-field', ' is missing') : [];
    if (index !== firstServerIndex)
      return fault('kind', 'invalid-value', `: a service has at most one store in a database server`);
    if (health?.kind === 'idunn') {
      return fault(
        'kind',
        'invalid-value',
        `: a ${SERVERS[kind].title} store needs health.kind "http", "tcp" or "command"`,
      );
    }
    if (path === '' && mount === undefined) return [];
    const field = path === '' ? 'mount' : 'path';
    return fault(field, 'invalid-value', `: a ${SERVERS[kind].title} store has no files, so leave it out`);
  });
}
