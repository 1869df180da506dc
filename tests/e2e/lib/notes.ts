import { realpathSync } from 'node:fs';
import { addAttended } from './attended.ts';
import type { Fleet } from './fleet.ts';

const NODE = realpathSync(process.execPath);

export const notesServer = (text: string): string => `import { createServer } from 'node:http';
console.log('serving ${text}');
createServer((_, response) => response.end('${text}')).listen(Number(process.argv[2]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** The target `notes`: a small program with one build step, which answers the text of its commit. */
export interface NotesTarget {
  /** Commits a program that answers this; with `build`, that is the source of its build step. */
  release(text: string, build?: string): Promise<string>;
  served(): Promise<string>;
}

export async function addNotes(fleet: Fleet): Promise<NotesTarget> {
  const port = Number(new URL(fleet.url).port) + 18;
  await addAttended(fleet, {
    target: 'notes',
    files: { 'server.mjs': notesServer('nothing'), 'build.mjs': '' },
    service: 'path = "server.mjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    recipe: `[runner.build]\nprograms = ["node"]
[[step]]
id = "build"
profile = "build"
argv = ["node", "notes/build.mjs"]
`,
    interpreter: { name: 'node', path: NODE },
    port,
    binding: `[runner.build]\nkind = "host-native"\nallowed_programs = { node = "${NODE}" }\n`,
  });
  return {
    release: (text, build = '') => fleet.commit({ 'notes/server.mjs': notesServer(text), 'notes/build.mjs': build }),
    served: async () => (await fetch(`http://127.0.0.1:${port}`)).text(),
  };
}
