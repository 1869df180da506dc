import { evidence, type Facts, firstTracked, isTracked, type Manifest, sources } from '../facts.ts';
import type { Doubt, ProposedLaunch } from '../model.ts';
import { startedBy } from './follow.ts';
import { launched } from './launched.ts';
import { manifestOf, nameOf } from './manifest.ts';
import { plainWords } from './plain-words.ts';
import { ALONE, isThere, relative, type Started } from './started.ts';

const ENTRIES = [
  'server.js',
  'server.mjs',
  'index.js',
  'index.mjs',
  'app.js',
  'main.js',
  'main.mjs',
  'src/server.js',
  'src/index.js',
  'src/main.js',
  'src/app.js',
  'server.ts',
  'src/server.ts',
  'src/index.ts',
  'src/main.ts',
];

/** A program of Node: by its package.json, or by a source file with a usual name. `null` when it is none. */
export function guessNode(facts: Facts): ProposedLaunch | null {
  const manifest = manifestOf(facts);
  const script = manifest?.scripts?.['start'];
  const said = `scripts.start of package.json is "${String(script)}"`;
  const line = typeof script === 'string' ? plainWords(script) : null;
  const followed = line === null ? null : startedBy(facts, line);
  const name = nameOf(facts);
  if (followed !== null) return { kind: 'node', name, ...launched(facts, followed, said) };
  const named = manifest === null ? null : mainOf(facts, manifest);
  const bare = firstTracked(facts, ENTRIES);
  const path = named?.path ?? bare;
  if (path === null) return null;
  const doubts = typeof script === 'string' ? [notFollowed(said, path)] : [];
  const started: Started = {
    ...ALONE,
    service: { artifact: 'app', path, interpreter: 'node' },
    args: [],
    language: 'node',
    doubts,
  };
  return { kind: 'node', name, ...launched(facts, started, named?.because ?? `${path} is there`) };
}

const notFollowed = (said: string, path: string): Doubt => ({
  what: `${said}, which cannot be followed; ${path} is started instead`,
  remedy: 'If it needs a shell, commit a script that ends in exec and name it: idunn init -- sh start.sh.',
});

/** `main`, else `bin`. */
function mainOf(facts: Facts, manifest: Manifest): { readonly path: string; readonly because: string } | null {
  const named = [manifest.main, ...binaries(manifest.bin)].find((path) => typeof path === 'string');
  if (typeof named !== 'string') return null;
  const path = relative(named);
  const made = typeof manifest.scripts?.['build'] === 'string' && isThere(facts, path);
  if (!isTracked(facts, path) && !made) return null;
  return { path, because: `package.json names it as ${named === manifest.main ? 'main' : 'bin'}` };
}

const binaries = (bin: unknown): unknown[] => (typeof bin === 'object' && bin !== null ? Object.values(bin) : [bin]);

/** Whether the program signs its own presence: it imports the workload package. */
export const embedsWorkload = (facts: Facts): string | null =>
  evidence(sources(facts), /["'](?:@idunn\/workload|#workload)["']/)?.where ?? null;
