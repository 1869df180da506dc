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
  const leaving = (schema: string): number => migration.findIndex(({ from }) => from?.includes(schema));
  return migration.flatMap(({ from, to }, index) => {
    const fault = (message: string, other?: number): ConfigFault[] => {
      const related = other === undefined ? undefined : document.place(['migration', other]);
      return [faultAt(document, ['migration', index], 'invalid-value', `migration[${index}]: ${message}`, related)];
    };
    if (from === undefined) {
      if (to !== undefined) return fault('it has "to" and no "from"; without both, it runs for every new release');
      const first = migration.findIndex((one) => one.from === undefined && one.to === undefined);
      return first === index ? [] : fault('only one migration can run for every new release', first);
    }
    if (from.includes(state.schema)) return fault(`it starts from "${state.schema}", which this build writes`);
    const taken = from.find((schema) => leaving(schema) !== index);
    if (taken !== undefined) return fault(`another migration starts from "${taken}" too`, leaving(taken));
    const passed = new Set([index]);
    for (let reached = to ?? state.schema; reached !== state.schema; ) {
      const next = leaving(reached);
      if (next === -1) return fault(`no migration leads on from "${reached}" to state.schema, "${state.schema}"`);
      if (passed.has(next)) return fault(`it leads into a cycle at "${reached}"`, next);
      passed.add(next);
      reached = migration[next]?.to ?? state.schema;
    }
    return [];
  });
}
