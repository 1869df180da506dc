import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Path } from '../document/path.ts';
import type { Sections } from '../document/sections.ts';
import { slotsOf } from '../document/slots.ts';
import type { RecipeShape } from './schema.ts';

/** Checks that `[[contract]]` and `[[compiled]]` refer to files that the artifacts can contain. */
export function checkDocuments(document: Document, recipe: Sections<RecipeShape>): readonly ConfigFault[] {
  const { contract = [], compiled = [], artifact: artifacts, service } = recipe;
  if (artifacts === undefined) return [];
  const faults: ConfigFault[] = [];
  const fault = (at: Path, message: string, code: ConfigFault['code'] = 'invalid-value'): void =>
    void faults.push(faultAt(document, at, code, message));
  const artifactKind = (id: string) => artifacts.find((entry) => entry.id === id)?.kind;

  for (const [list, entries] of Object.entries({ contract, compiled })) {
    entries.forEach(({ artifact, path }, index) => {
      if (artifactKind(artifact) === undefined) {
        fault([list, index, 'artifact'], `no [[artifact]] has the id "${artifact}"`, 'undefined-reference');
      } else if (artifactKind(artifact) === 'file' && path !== undefined) {
        fault([list, index, 'path'], `${list}.path: the artifact is one file and has no paths`);
      }
    });
  }

  const ids = contract.map(({ id, kind }) => id ?? kind);
  ids.forEach((id, index) => {
    if (ids.indexOf(id) === index) return;
    fault(['contract', index], `two contracts are called "${id}": give each an id of its own`, 'duplicate-name');
  });

  if (service === undefined) return faults;
  const slots = [...(service.interpreter_args ?? []), ...service.args].flatMap(slotsOf);
  compiled.forEach(({ artifact, path, argv }, index) => {
    if (argv[0] !== service.interpreter || service.becomes !== undefined) {
      fault(['compiled', index, 'argv', 0], 'compiled.argv: it begins with service.interpreter, which runs the result');
    }
    const isEntry = artifact === service.artifact && path === service.path && service.module === undefined;
    if (isEntry || artifactKind(artifact) === undefined) return;
    if (artifactKind(artifact) === 'file' && slots.includes(`artifact:${artifact}`)) return;
    fault(['compiled', index], 'compiled: it is neither the file of [service], nor a file artifact in its arguments');
  });
  return faults;
}
