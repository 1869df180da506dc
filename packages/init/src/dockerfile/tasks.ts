import { lineOf } from '../declared/documents.ts';
import { entryOf } from '../declared/entry.ts';
import { migrates } from '../declared/files.ts';
import type { Stated } from '../declared/model.ts';
import { migrationScript } from '../declared/scripts.ts';
import { fileBehind } from '../declared/shell.ts';
import type { Facts } from '../facts.ts';
import { manifestOf, scriptOf } from '../guess/manifest.ts';
import { guessMigrations } from '../guess/migrations.ts';
import { guessProcesses, guessReleaseCommand, says } from '../guess/processes.ts';
import { plainWords } from '../guess/split-command.ts';
import type { FoundStart } from '../guess/start.ts';
import { ALONE, type Started } from '../guess/started.ts';
import type { Doubt, Proposal } from '../model.ts';
import { isComposed } from './find.ts';
import type { Known } from './known.ts';

/** An image's programs are found only through such a tool if its own command uses it. */
const RUNNER = /\b(?:uv|poetry|pipenv|pdm) run\b/;
/** After these, the image may lack a tool that the repository has in node_modules. */
const PRUNES = /--omit[= ]dev|--prod|--only[= ]prod|\bprune\b/;
const RUNS_PROCFILE = /\b(?:Procfile|foreman|honcho|overmind|hivemind|goreman)\b/;
const BUNDLES = /\.next\/standalone|\.output\b/;

const inImage = (args: readonly string[]): Started => ({
  ...ALONE,
  service: { artifact: '', path: null, interpreter: null },
  args,
  language: null,
});

/** Many images have no shell, so only a line that needs one gets it. */
export function wordsInImage(line: string): readonly string[] {
  const plain = line.includes('$') ? null : plainWords(line);
  return plain === null || plain.variables.length > 0 ? ['sh', '-c', line] : plain.argv;
}

/** A task replaces the entrypoint too. So if that is the program, and not a script, the task's line gets it back. */
function taskOf(facts: Facts, { image, found }: Known, { value, where }: Stated<string>): Started {
  const program =
    where === 'Procfile' || /^(?:sh |bash |\.?\/)/.test(value)
      ? ''
      : entryOf(facts, `${image.entrypoint ?? ''} _`).command.slice(0, -1);
  const isProgram =
    program.endsWith(' ') && !/\.sh |entrypoint/.test(program) && found.service?.entrypoint === undefined;
  return inImage(wordsInImage(isProgram ? program + value : value));
}

/** The release command, the further processes and the backup that an app would get without its Dockerfile too. */
export function tasksOf(
  facts: Facts,
  known: Known,
  start: string,
  hasState: boolean,
): Pick<Proposal, 'processes' | 'releaseCommand' | 'migrations' | 'guesses' | 'doubts'> {
  const { found, doubts } = releaseCommandOf(facts, known, start);
  const { releaseCommand, ...release } = guessReleaseCommand(facts, found, hasState);
  const service = inImage(wordsInImage(start));
  const run = [start, ...start.split(' ').map((word) => fileBehind(facts, word)?.text ?? '')]
    .join('\n')
    .replaceAll(/^[ \t]*#.*/gm, '');
  const workers = known.found.declared.processes.filter(
    ({ value, where }) => !run.includes(value) && !(where === 'Procfile' && RUNS_PROCFILE.test(run)),
  );
  const further = guessProcesses(facts, service, workers, (worker) => taskOf(facts, known, worker));
  const mayMigrate = hasState && releaseCommand === undefined && known.settings.postgres === null;
  const own = mayMigrate ? guessMigrations(facts, { ...service, artifacts: [] }) : null;
  return {
    processes: further.processes,
    ...(releaseCommand && { releaseCommand }),
    ...(own && { migrations: own.migrations }),
    guesses: [...release.guesses, ...(own ? [own.guess] : []), ...further.guesses],
    doubts: [...doubts, ...release.doubts, ...further.doubts],
  };
}

/** The declared command, else the framework's or the package's, unless the image migrates itself or may lack it. */
function releaseCommandOf(
  facts: Facts,
  known: Known,
  start: string,
): { readonly found: FoundStart | null; readonly doubts: readonly Doubt[] } {
  const { dockerfile, declared, image } = known.found;
  const entry = declared.releaseCommand;
  if (entry !== null)
    return { found: { started: taskOf(facts, known, entry), because: says('release', entry) }, doubts: [] };
  const script = image.base?.endsWith('/node') ? migrationScript(facts) : null;
  const usual =
    known.settings.releaseCommand ?? (script && { argv: script.value.split(' '), because: says('release', script) });
  const own = entryOf(
    facts,
    known.found.service?.start === undefined ? start : `${image.entrypoint ?? ''} ${start}`.trim(),
    [...image.environment].map(([name, { value }]) => [name, value]),
  );
  if (usual === null || migrates(start) || own.setup.some(migrates) || own.lost.some(migrates))
    return { found: null, doubts: [] };
  const [program = '', ...rest] = usual.argv;
  const text = program === 'node' || program === 'npm' ? dockerfile.text : '';
  const tool = program === 'npm' ? scriptOf(facts, rest[1] ?? '')?.split(' ')[0] : rest[0]?.split('/')[1];
  const isForProduction = Object.hasOwn(manifestOf(facts)?.dependencies ?? {}, tool ?? '');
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
  const isAway = image.appDirectory !== image.workingDirectory;
  const words = isAway ? ['sh', '-c', `cd ${image.appDirectory} && exec ${lineOf(argv)}`] : argv;
  if (isComposed(known.found)) {
    const what = `${lineOf(argv)} does not run, since ${known.found.service?.file} does not run it`;
    const remedy = `To run it in every deployment, add [release_command] with args = ${JSON.stringify(words)}.`;
    return { found: null, doubts: [{ what, remedy: `${remedy} See docs/guides/migrations.md.` }] };
  }
  const isSuspected = known.settings.releaseCommand?.isSuspected === true;
  return { found: { started: inImage(words), because: usual.because, isSuspected }, doubts: [] };
}
