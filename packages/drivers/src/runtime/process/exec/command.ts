import { basename, dirname, resolve } from 'node:path';
import type { LaunchContract } from '@idunn/config';
import { findProgram, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { LaunchWords } from '../../activations/launch-command.ts';
import type { ExecOrders } from '../../supervisor/executing.ts';
import { executedWords } from '../program-file.ts';

const DEFAULT_PATH = '/usr/local/bin:/usr/bin:/bin';

type Command = Pick<ExecOrders, 'run' | 'command' | 'terminal'>;

/** The command gets its own activation id, so that neither Idunn nor the SDK mistakes it for the service. */
const commandVariables = ({ run, terminal }: Command) => ({
  IDUNN_ACTIVATION: run,
  // PROMPT_DIRTRIM shortens bash's prompt, where a release's path would fill a whole line.
  ...(terminal === null ? {} : { TERM: terminal.type, PROMPT_DIRTRIM: '1' }),
});

/** The operator's command as the arguments of an image. The launcher finds the program by the image's PATH. */
export const imageCommandWords = (request: Command, serviceWords: LaunchWords): LaunchWords => ({
  ...serviceWords,
  argv: [serviceWords.argv[0], ...(request.command.length === 0 ? ['sh'] : request.command)],
  environment: { ...serviceWords.environment, ...commandVariables(request) },
});

/** The command line of a task. If `command` is given, it replaces the launch's own program. */
export function withCommand(
  command: readonly string[] | undefined,
  run: string,
  launch: LaunchContract,
  serviceWords: LaunchWords,
): Outcome<LaunchWords> {
  if (command === undefined) return ok(serviceWords);
  const request = { run, command, terminal: null };
  return launch.program.kind === 'image'
    ? ok(imageCommandWords(request, serviceWords))
    : commandWords(request, serviceWords);
}

/** The operator's command, with the program's working directory and environment. */
export function commandWords(
  request: Command,
  { argv: [serviceProgram], environment, cwd }: LaunchWords,
): Outcome<LaunchWords> {
  const path = environment['PATH'] ?? `${dirname(serviceProgram)}:${DEFAULT_PATH}`;
  const [name = findProgram('bash') ?? '/bin/sh', ...args] = request.command;
  // The name of the service's own program, such as `node`, always means that very file, whatever PATH says.
  const program = name.includes('/')
    ? resolve(cwd, name)
    : name === basename(serviceProgram)
      ? serviceProgram
      : findProgram(name, path);
  if (program === null) {
    return refused(refusal('exec-command-missing', `No directory of the release’s PATH (${path}) has ${name}.`));
  }
  const argv = executedWords([program, ...args], path);
  if (!argv.ok) return refused(refusal('exec-command-missing', argv.refusal.reason));
  const added = { PATH: path, ...commandVariables(request) };
  return ok({ argv: argv.value, environment: { ...environment, ...added }, entry: null, cwd });
}
