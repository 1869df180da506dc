import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import type { RecipeShape } from './schema.ts';

const OF_PROCESS = [
  'health',
  'state',
  'migration',
  'release_command',
  'process',
  'job',
  'capability',
  'contract',
  'compiled',
  'dependency',
  'ordering',
  'conflicts',
] as const;

/** A static release is one directory, and has nothing that only a process can have. */
export function checkStatic(
  document: Document,
  { static_release, artifact = [] }: Sections<RecipeShape>,
): ConfigFault[] {
  const related = document.place(['static_release']);
  const faults = OF_PROCESS.filter((field) => Object.hasOwn(document.value, field)).map((field) =>
    faultAt(document, [field], 'invalid-value', `${field}: a static release has no process; take it out`, related),
  );
  const index = artifact.findIndex(({ id }) => id === static_release?.artifact);
  if (artifact[index]?.kind !== 'file') return faults;
  const message = 'static_release.artifact: it must be a directory, and this artifact is one file';
  const kind = document.place(['artifact', index, 'kind']);
  return [...faults, faultAt(document, ['static_release', 'artifact'], 'invalid-value', message, kind)];
}
