import { isDeepStrictEqual } from 'node:util';
import { declaredOf } from '../declared/index.ts';
import type { Stated } from '../declared/model.ts';
import type { Facts } from '../facts.ts';
import type { FrameworkSettings } from '../frameworks/framework.ts';
import { type Doubt, declaredFact, type Guess, type Proposal, type ProposedProcess, suspicion } from '../model.ts';
import { processIdOf } from '../names.ts';
import { startedBy, startedByLine } from './follow.ts';
import { said } from './launched.ts';
import { wordFrom } from './placeholders.ts';
import { wholeShellLine } from './shell-line.ts';
import type { FoundStart } from './start.ts';
import type { Started } from './started.ts';

/** Process types that do not run all the time. */
const ON_DEMAND = /^(?:console|postdeploy|migrate|shell|test|rake)$/;
const DELEGATE = 'Run idunn setup, or start the daemon as a systemd unit with Delegate=yes. Then run idunn init again.';
const AT_STARTUP = 'Or let the app migrate at its start, and set state.backup_on_deploy in the binding.';

/** A further process has the service's environment, so only a shell can give it its own variables. */
function commandOf(facts: Facts, { value, where }: Stated<string>): Started {
  const started = startedByLine(facts, value, where);
  return started === null || started.variables.length > 0 ? wholeShellLine(value, where) : started;
}

/** Says where a command comes from. Only a Procfile is quoted, as other commands are assembled from several places. */
export function says(name: string, { value, where }: Stated<string>): string {
  if (where === 'package.json') return `package.json has the script ${value.split(' ').at(-1)}`;
  return where === 'Procfile' ? `Procfile says "${name}: ${value}"` : `${where} leads to ${value}`;
}

/** The workers that the app's deployment declares, as further processes. */
export function guessProcesses(
  facts: Facts,
  service: Started,
  workers = declaredOf(facts).processes,
  startOf = (worker: Stated<string>): Started => commandOf(facts, worker),
): Pick<Proposal, 'processes' | 'guesses' | 'doubts'> & { readonly commands: readonly Started[] } {
  const processes: ProposedProcess[] = [];
  const commands: Started[] = [];
  const guesses: Guess[] = [];
  const doubts: Doubt[] = [];
  for (const worker of workers) {
    const { name } = worker;
    const because = says(name, worker);
    const id = processIdOf(name);
    const started = startOf(worker);
    // The user chose this entry as the service.
    if (isDeepStrictEqual([started.service, started.args], [service.service, service.args])) continue;
    if (ON_DEMAND.test(name)) {
      doubts.push({ what: `${because}, which Idunn does not run`, remedy: 'Run it with idunn exec when you need it.' });
    } else if (facts.controlGroups) {
      commands.push(started);
      processes.push({ id, program: started.service, args: started.args.map(wordFrom) });
      guesses.push(declaredFact(`the process ${id} runs beside the service`, because));
      doubts.push(...started.doubts);
    } else doubts.push({ what: `${because}, and further processes need control groups`, remedy: DELEGATE });
  }
  return { processes, commands, guesses, doubts };
}

/** The declared release command, else the framework's, else the package's script. */
export function findReleaseCommand(facts: Facts, usual: FrameworkSettings['releaseCommand']): FoundStart | null {
  const entry = declaredOf(facts).releaseCommand;
  if (entry !== null && (entry.where !== 'package.json' || usual === undefined)) {
    const started = commandOf(facts, entry);
    // Idunn does not verify which program a short-lived command execs.
    const { becomes: _, ...service } = started.service;
    return { started: { ...started, service }, because: says('release', entry) };
  }
  const started = usual === undefined ? null : startedBy(facts, { argv: usual.argv, variables: [] });
  return usual === undefined || started === null
    ? null
    : { started, because: usual.because, isSuspected: usual.isSuspected === true };
}

/** Proposes the release command if it can run here, and otherwise says why not. */
export function guessReleaseCommand(
  facts: Facts,
  found: FoundStart | null,
  hasState: boolean,
): Pick<Proposal, 'releaseCommand' | 'guesses' | 'doubts'> {
  if (found === null) return { guesses: [], doubts: [] };
  const { service: program, args } = found.started;
  const because = found.because;
  const not = (why: string, remedy: string) => ({ guesses: [], doubts: [{ what: `${because}, ${why}`, remedy }] });
  if (!hasState) {
    const remedy =
      'Name its state with --state, or get a database with idunn add. Else put the command before the start: A && B.';
    return not('and Idunn runs a release command only on state that it keeps', remedy);
  }
  if (!facts.controlGroups) {
    return not('which will not run: a release command needs control groups', `${DELEGATE} ${AT_STARTUP}`);
  }
  if (facts.runsAsRoot === true) {
    return not('and a release command never runs as root', 'Run idunn setup, and then idunn init again.');
  }
  // The arguments of an image's task are its whole command.
  const command =
    program.artifact === ''
      ? args
      : [program.interpreter === null ? `it runs ${program.path}` : said(program), ...args];
  return {
    releaseCommand: { program, args: args.map(wordFrom) },
    guesses: [
      (found.isSuspected ? suspicion : declaredFact)(
        `in every deployment, first on a copy, ${command.join(' ')}`,
        because,
      ),
    ],
    doubts: [],
  };
}
