import { SERVER_STORE_KINDS } from '@idunn/kernel';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import { migrationProgram, type RecipeShape } from './schema.ts';

/** The remedy wherever a release command cannot run. */
const IN_START_SCRIPT = 'take it out, and run the command in the start script, before the server';

/** A release command is rehearsed without a network, on a copy of the stores, so its data must be in the stores. */
export function checkReleaseCommand(document: Document, recipe: Sections<RecipeShape>): ConfigFault[] {
  const { release_command: command, service, migration = [] } = recipe;
  if (command === undefined || service === undefined) return [];
  const fault = (code: ConfigFault['code'], message: string, related?: ConfigFault['related']): ConfigFault[] => [
    faultAt(document, ['release_command'], code, `[release_command] ${message}`, related),
  ];
  if (!Object.hasOwn(document.value, 'state')) {
    const serverKinds = SERVER_STORE_KINDS.map((kind) => `"${kind}"`).join(', ');
    const message =
      'is rehearsed on a copy of the stores, and the recipe has none. Declare the data with [[state.store]], of kind ' +
      `${serverKinds}, "sqlite" or "files". For another server: ${IN_START_SCRIPT}`;
    return fault('feature-not-yet-supported', message);
  }
  if (migrationProgram(command, service) === null) {
    return fault('missing-field', `names no program: give it ${service.image === undefined ? 'a path' : 'args'}`);
  }

  const everyReleaseIndex = migration.findIndex(({ from }) => from === undefined);
  if (everyReleaseIndex === -1) return [];
  const message = 'and a [[migration]] without "from" both run in every deployment; keep one of them';
  return fault('invalid-value', message, document.place(['migration', everyReleaseIndex]));
}
