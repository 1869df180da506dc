import type { RefusalAnswer } from '@idunn/client';
import { refusal } from '@idunn/kernel';
import { CommanderError } from 'commander';
import { leaveServer, refuse } from './context.ts';
import type { Environment } from './edge/environment.ts';
import { EXIT } from './exit.ts';
import { fullName } from './program/here.ts';
import { commandAt, withService } from './program/infer.ts';
import { meantByVerb, withOwnCommand } from './program/other-tools.ts';
import { program } from './program/program.ts';
import { socketOption } from './program/tenant.ts';
import { ANSWERED, hostOption } from './remote/program.ts';

/** Runs the command line and returns the exit code. Nothing is done before all arguments are validated (F6). */
export async function run(typed: Environment): Promise<number> {
  const environment = { ...typed };
  let code: number = EXIT.done;
  const finish = (result: number): void => {
    code = result;
  };
  const idunn = program(environment, finish, commandIn(environment.argv));
  idunn.hook('preAction', (_idunn, command) => {
    const namesService =
      command.registeredArguments[0]?.name().startsWith('service') && !command.args[0]?.includes(':');
    environment.named = { service: namesService ? command.args[0] : undefined, meant: meantByVerb(command) };
  });
  socketOption(idunn, environment, finish);
  hostOption(idunn, environment, finish);

  const json = environment.argv.includes('--json');
  let errorOutput = '';
  // The URLs of `notify` are secrets, and an error may end up in a CI log.
  const withoutUrls = (text: string): string =>
    commandIn(environment.argv) === 'notify' ? text.replaceAll(/\S*(?:\/|\d:)[^\s']+/g, '…') : text;
  const output = {
    writeOut: (text: string) => environment.out.write(text),
    writeErr: (text: string) => (json ? (errorOutput += text) : environment.err.write(text)),
    getOutHelpWidth: () => environment.out.columns,
    getErrHelpWidth: () => environment.err.columns,
  };

  const everyCommand = [idunn, ...idunn.commands, ...idunn.commands.flatMap((command) => command.commands)];
  for (const command of everyCommand) {
    const words = command === idunn ? 'idunn' : fullName(command);
    command.configureOutput(output).exitOverride();
    command.configureOutput({ outputError: (text, write) => write(withoutUrls(withOwnCommand(text, command))) });
    command.showHelpAfterError(`${words} --help shows the usage.`);
  }

  try {
    environment.argv = await withService(idunn, typed, wholeFleet(typed.argv));
    await idunn.parseAsync(wholeFleet(environment.argv), { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return refuse(environment, json, fileRefusal(error));
    if (!(error instanceof CommanderError)) throw error;
    if (error.code === ANSWERED) return code;
    if (error.exitCode === 0) return EXIT.done;
    if (json) refuse(environment, json, usageRefusal(error, errorOutput));
    return EXIT.usage;
  } finally {
    leaveServer(environment);
  }
}

/** The command's name. `undefined` if help is requested, because help may have to list every command. */
const commandIn = (argv: readonly string[]): string | undefined =>
  argv.includes('--help') || argv.includes('-h') ? undefined : argv[commandAt(argv)];

/** A file that the system refuses to read or write is not a bug in Idunn, so show a remedy instead of a stack trace. */
const fileRefusal = ({ message }: Error) => refusal('files-unusable', message);

/**
 * `--fleet` normally names a directory. For a freeze, a hold, a backup or a restore, `--fleet` without a value means
 * the whole fleet.
 */
export function wholeFleet(argv: readonly string[]): readonly string[] {
  const isStop = argv.some(
    (word, index) => (word === 'freeze' || word === 'hold') && STOP_VERBS.has(argv[index + 1] ?? ''),
  );
  const isBackup = argv.some((word) => word === 'backup' || word === 'restore') && !argv.includes('--');
  if (!isStop && !isBackup) return argv;
  return argv.map((word, index) =>
    word === '--fleet' && (argv[index + 1] ?? '-').startsWith('-') ? '--whole-fleet' : word,
  );
}
const STOP_VERBS: ReadonlySet<string> = new Set(['engage', 'clear', 'status']);

/** Converts Commander's usage error into a refusal for JSON output. */
function usageRefusal({ code }: CommanderError, errorOutput: string): RefusalAnswer {
  const [line = ''] = errorOutput.split('\n');
  const reason = code === 'commander.help' ? 'a command is missing' : line.replace(/^error: /, '');
  return { code: 'words-invalid', reason, remedy: 'Run idunn --help, or the command with --help, for the usage.' };
}
