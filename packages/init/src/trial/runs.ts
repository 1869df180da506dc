import { stripVTControlCharacters } from 'node:util';
import type { ObservedRun } from '@idunn/schemas';
import { hasAnswered, hasFailed, type TrialFinding, type TrialStart } from './model.ts';

const SHOWN = { lines: 14, characters: 240 };
const STACK_FRAME = /^\s+(?:at |File "|\.\.\. \d+ )|^\s*[~^]+\s*$/;
const DEVELOPMENT_SERVER =
  /This is a development server|Starting development server|\[nodemon\]|in watch mode|Will watch for changes in/;

/** The end of a program's output. Stack frames would push its message out of sight. */
export const lastLines = (output: string): string =>
  stripVTControlCharacters(output)
    .split('\n')
    .filter((line) => line.trim() !== '' && !STACK_FRAME.test(line))
    .slice(-SHOWN.lines)
    .map((line) => line.slice(0, SHOWN.characters))
    .join('\n');

const subjectOf = ({ kind, name }: ObservedRun): string =>
  ({
    build: `the build (${name})`,
    migration: 'the migration',
    service: 'the app',
    process: `the process ${name}`,
    command: name,
  })[kind];

function endOf({ end, exitCode, signal }: ObservedRun): string {
  if (end === 'exited') return signal === null ? `exited with ${exitCode}` : `was ended by ${signal}`;
  return end === 'not-started' ? 'did not start' : 'did not end in time';
}

/** How the build, the migrations and the processes ended. */
export function runFindings({ seen }: TrialStart): readonly TrialFinding[] {
  return seen.runs.flatMap((run): readonly TrialFinding[] => {
    const [id, subject, output] = [`${run.kind} ${run.name}`, subjectOf(run), lastLines(run.output)];
    const specific = run.kind === 'service' ? socketRemedy(run.output) : null;
    const remedy =
      run.kind === 'service' && run.exitCode === 0
        ? 'This may not be its server. Name the command that starts that: idunn init --overwrite -- COMMAND'
        : (specific ?? 'Correct the recipe or commit a fix, and run idunn try again.');
    if (run.kind === 'command') return [];
    if (hasFailed(run)) return [{ id, kind: 'fault', what: `${subject} ${endOf(run)}`, output, remedy }];
    if (run.kind === 'build') return [];
    if (run.kind === 'migration') return [{ id: 'migrates', kind: 'seen', what: 'the migration runs on empty data' }];
    if (run.kind === 'process') return [{ id: `${id} runs`, kind: 'seen', what: `${subject} keeps running` }];
    if (!hasAnswered(seen)) {
      const slow =
        'Its output may say why. If it was starting, raise warming_ms and ready_ms in the binding’s [deadlines]. ' +
        'If it needs no port, as a bot does, see docs/guides/jobs.md#a-bot-without-a-website.';
      return [{ id, kind: 'fault', what: 'the app runs, but answers on no port', output, remedy: slow }];
    }
    const said = DEVELOPMENT_SERVER.exec(run.output)?.[0];
    if (said === undefined) return [];
    const better = 'It is slow, and may show its code to visitors. Name another: idunn init --overwrite -- COMMAND';
    return [{ id: 'development', kind: 'question', what: `it runs a development server ("${said}")`, remedy: better }];
  });
}

/** The remedy if the app failed to reach a Unix socket of the machine, which a trial cannot do. Otherwise `null`. */
function socketRemedy(output: string): string | null {
  if (!/connect (?:ECONNREFUSED|ENOENT) \/|\/[\w.-]+\.sock\b/.test(output)) return null;
  return (
    'A trial reaches no socket of this machine. If the app needs one to start, set rehearsal.network = true in the ' +
    'binding, and run idunn up. Otherwise commit a fix, and run idunn try again.'
  );
}
