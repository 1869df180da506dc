import type { Facts } from '../facts.ts';
import { manifestOf } from '../guess/manifest.ts';
import { guessMigrations } from '../guess/migrations.ts';
import { guessProcesses, guessReleaseCommand } from '../guess/processes.ts';
import { procfileEntry } from '../guess/procfile.ts';
import type { FoundStart } from '../guess/start.ts';
import { ALONE, type Started } from '../guess/started.ts';
import { type Doubt, declaredFact, type Proposal } from '../model.ts';
import type { Known } from './known.ts';

/** An image's programs are found only through such a tool if its own command uses it. */
const RUNNER = /\b(?:uv|poetry|pipenv|pdm) run\b/;
const MIGRATES = /\bmigrate\b|\bdb:prepare\b|\b(?:alembic|db) upgrade\b/;
/** After these, the image may lack a tool that the repository has in node_modules. */
const PRUNES = /--omit[= ]dev|--prod|--only[= ]prod|\bprune\b/;
const BUNDLES = /\.next\/standalone|\.output\b/;

const inImage = (args: readonly string[]): Started => ({
  ...ALONE,
  service: { artifact: '', path: null, interpreter: null },
  args,
  language: null,
});

/** A line of a Procfile. Many images have no shell, so only a line that needs one gets it. */
const lineInImage = (line: string): Started =>
  inImage(/^[\w./-]+(?: [\w./:=,@-]+)*$/.test(line) ? line.split(' ') : ['sh', '-c', line]);

/** The release command, the further processes and the backup that an app would get without its Dockerfile too. */
export function tasksOf(
  facts: Facts,
  known: Known,
  start: string,
  hasState: boolean,
): Pick<Proposal, 'processes' | 'releaseCommand' | 'migrations' | 'guesses' | 'doubts'> {
  const { found, doubts } = releaseCommandOf(facts, known, start);
  const { releaseCommand, ...release } = guessReleaseCommand(facts, found, hasState);
  const service = lineInImage(start);
  const further = guessProcesses(facts, service, lineInImage);
  const mayMigrate = hasState && releaseCommand === undefined && known.settings.postgres === null;
  const own = mayMigrate ? guessMigrations(facts, { ...service, artifacts: [] }) : null;
  return {
    processes: further.processes,
    ...(releaseCommand && { releaseCommand }),
    ...(own && { migrations: own.migrations }),
    guesses: [...release.guesses, ...(own ? [declaredFact(own.what, own.because)] : []), ...further.guesses],
    doubts: [...doubts, ...release.doubts, ...further.doubts],
  };
}

/** The Procfile's `release:`, else the framework's command, unless the image runs that itself or may lack it. */
function releaseCommandOf(
  facts: Facts,
  { settings: { releaseCommand: usual }, found: { dockerfile } }: Known,
  start: string,
): { readonly found: FoundStart | null; readonly doubts: readonly Doubt[] } {
  const entry = procfileEntry(facts, 'release');
  if (entry !== null) return { found: { started: lineInImage(entry.command), because: entry.because }, doubts: [] };
  if (usual === undefined || MIGRATES.test(start)) return { found: null, doubts: [] };
  const [program = '', ...rest] = usual.argv;
  const text = program === 'node' ? (dockerfile?.text ?? '') : '';
  const isForProduction = Object.hasOwn(manifestOf(facts)?.dependencies ?? {}, rest[0]?.split('/')[1] ?? '');
  const pruned = (isForProduction ? null : PRUNES.exec(text)) ?? BUNDLES.exec(text);
  if (pruned !== null) {
    const what = `${usual.argv.join(' ')} does not run: after ${pruned[0]} the image may not have it`;
    const args = JSON.stringify(usual.argv);
    const remedy = `If it has, add [release_command] with args = ${args}: docs/guides/migrations.md.`;
    return { found: null, doubts: [{ what, remedy }] };
  }
  const runner = RUNNER.exec(start)?.[0].split(' ') ?? [];
  // Rails is on the PATH of few images.
  const argv = [...runner, program === 'rails' ? 'bin/rails' : program, ...rest];
  return { found: { started: inImage(argv), because: usual.because }, doubts: [] };
}
