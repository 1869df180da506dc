import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import type { RecipeShape } from './schema.ts';

/** Each schema has at most one migration path, and it must end at the schema that the build writes. */
export function checkMigrations(document: Document, { migration = [], state }: Sections<RecipeShape>): ConfigFault[] {
  if (migration.length > 0 && !Object.hasOwn(document.value, 'state')) {
    return [faultAt(document, ['migration', 0], 'missing-field', '[state] is missing: a migration needs one')];
  }
  if (state === undefined) return [];
  const indexStartingFrom = (schema: string): number => migration.findIndex(({ from }) => from?.includes(schema));
  return migration.flatMap(({ from, to }, index) => {
    const fault = (message: string, other?: number): ConfigFault[] => {
      const related = other === undefined ? undefined : document.place(['migration', other]);
      return [faultAt(document, ['migration', index], 'invalid-value', `migration[${index}]: ${message}`, related)];
    };

    if (from === undefined) {
      if (to !== undefined) return fault('it has "to" and no "from"; without both, it runs for every new release');
      const first = migration.findIndex((entry) => entry.from === undefined && entry.to === undefined);
      return first === index ? [] : fault('only one migration can run for every new release', first);
    }

    if (from.includes(state.schema)) return fault(`it starts from "${state.schema}", which this build writes`);
    const duplicateStart = from.find((schema) => indexStartingFrom(schema) !== index);
    if (duplicateStart !== undefined)
      return fault(`another migration starts from "${duplicateStart}" too`, indexStartingFrom(duplicateStart));

    // Follow the chain of migrations until it reaches the schema that this build writes.
    const visited = new Set([index]);
    for (let reached = to ?? state.schema; reached !== state.schema;) {
      const next = indexStartingFrom(reached);
      if (next === -1) return fault(`no migration leads on from "${reached}" to state.schema, "${state.schema}"`);
      if (visited.has(next)) return fault(`it leads into a cycle at "${reached}"`, next);
      visited.add(next);
      reached = migration[next]?.to ?? state.schema;
    }
    return [];
  });
}
