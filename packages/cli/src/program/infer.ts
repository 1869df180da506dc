// Infers the service from the current directory when a command line does not name one.

import { type Argument, Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { NAMED_AFTER_FOLDER } from '../project/options.ts';
import { isTargetName } from './arguments.ts';
import { fullName, INFERRED, inferred, serviceHere, targetHere } from './here.ts';

/** These commands stop a service, or replace or delete something of it, so they print which service they inferred. */
const DESTRUCTIVE = / (?:down|remove|restore|takeover|rotate|dismiss|cancel|expire|abort|move|engage|import)$/;
/** With one of these options, a command concerns no service. */
const WITHOUT_SERVICE = /^idunn (?:.* --wholeFleet|(?:freeze|hold) .* --store|secret rotate --key|env \w+ --shared)$/;
const GLOBAL_WITH_VALUE: ReadonlySet<string | undefined> = new Set(['--fleet', '--host', '--socket']);

/** The position of the next command or subcommand, or -1. */
export const commandAt = (argv: readonly string[], from = 0): number =>
  argv.findIndex((word, at) => at >= from && !word.startsWith('-') && !GLOBAL_WITH_VALUE.has(argv[at - 1]));

/**
 * Makes a required first `<service>` argument default to the directory's service. Other arguments opt in by `orHere`.
 */
export function allowInference(command: Command): Command {
  const [first] = command.registeredArguments;
  if (first?.required && /^service(?:-or-profile)?$/.test(first.name())) inferred(first);
  command.commands.forEach(allowInference);
  return command;
}

/**
 * Returns the command line with the directory's service put in, so that the parser and a server get the full form.
 * A line that is complete as typed stays as it is. `words` is the line as the parser will get it.
 */
export async function withService(
  idunn: Command,
  environment: Environment,
  words: readonly string[],
): Promise<readonly string[]> {
  const { argv } = environment;
  let [command, end]: [Command | undefined, number] = [idunn, 0];
  while (command !== undefined && command.commands.length > 0) {
    end = commandAt(words, end) + 1;
    const name = words[end - 1];
    command = command.commands.find((one) => one.name() === name);
  }

  const [first, ...rest] = command?.registeredArguments ?? [];
  if (command === undefined || first === undefined || !INFERRED.has(first)) return argv;
  const [name, tail] = [fullName(command), words.slice(end)];
  const typed = readWords(command, tail);
  if (typed === null || words.slice(0, end).some((word) => /^(?:-h|--help|--version|--whole-fleet)$/.test(word)))
    return argv;
  const { options } = typed;
  // What follows `--` in `job add` is the job's command, and so names neither the service nor the job.
  const commandWords = rest[1]?.name() === 'command' && tail.includes('--') ? tail.length - tail.indexOf('--') - 1 : 0;
  const operands = typed.operands.slice(0, typed.operands.length - commandWords);
  if (Object.keys(options).some((option) => WITHOUT_SERVICE.test(`${name} --${option}`))) return argv;
  if (/^idunn (?:backup|restore)$/.test(name) && 'fleet' in options) return argv;

  const [word] = operands;
  // An app of a catalogue has nothing to do with the directory.
  const app = name === 'idunn up' && word === undefined ? options['app']?.split('/').at(-1) : undefined;
  if (app !== undefined) return argv.toSpliced(end, 0, app.toLowerCase().replaceAll(/[._]/g, '-'));
  const isComplete = word !== undefined && fits([first, ...rest], operands);
  if (/^(?:command|arguments)$/.test(rest[0]?.name() ?? '') && word !== undefined) {
    // Infer the service only if all operands follow `--`. An operand before it is the service.
    if (!tail.includes('--') || operands.length >= tail.length - tail.indexOf('--')) return argv;
    // Released versions accept `exec -- SERVICE COMMAND`, and only the daemon knows whether the word is a service. So
    // leave the line as it is, and let `serviceForExec` infer the service later.
    if (isComplete) return argv;
  } else {
    // `secret set NAME VALUE` must reach its command, which says how to give a value.
    const isVariable = name.startsWith('idunn secret ') && /^[A-Z][A-Z\d_]*(?:=|$)/.test(word ?? '');
    if (isComplete || !(isVariable || fits(rest, operands))) return argv;
  }

  const { name: service, isFolders } = await serviceHere(
    environment,
    command,
    /^idunn (?:up|plan)$/.test(name) ? options['from'] : undefined,
  );
  // The user has typed the service already. `job run shop` lacks the job, so do not insert `shop` again.
  if (word === service) return argv;
  if (DESTRUCTIVE.test(name) || (isTargetName(word ?? '') && !tail.includes('--'))) {
    environment.err.write(`Service: ${service} (from this directory)\n`);
  }
  return argv.toSpliced(end, 0, service, ...(isFolders ? [NAMED_AFTER_FOLDER] : []));
}

/** The service for `exec -- WORD…`, once the daemon knows no service WORD. `null` if WORD was meant as a service. */
export async function serviceForExec(environment: Environment, command: Command): Promise<string | null> {
  const { argv, directory } = environment;
  if (!argv.includes('--') || command.args.length >= argv.length - argv.indexOf('--')) return null;
  const { recipesHere } = await import('../edge/recipes.ts');
  const { targets = [] } = (await recipesHere(directory, 'all')) ?? {};
  return targets.length === 0 || targets.includes(command.args[0] ?? '') ? null : targetHere(environment, command);
}

/** Separates options from arguments, without effects. `null` if the parser will print an error, help or version. */
function readWords(command: Command, words: string[]): { operands: string[]; options: Record<string, string> } | null {
  const reader = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
  for (let level: Command | null = command; level !== null; level = level.parent) {
    for (const { flags, long } of level.options) {
      if (!reader.options.some((known) => known.long === long)) reader.addOption(new Option(flags));
    }
  }
  try {
    const { operands, unknown } = reader.parseOptions(words);
    return unknown.length > 0 || 'version' in reader.opts() ? null : { operands, options: reader.opts() };
  } catch {
    return null;
  }
}

/** Whether the words have the number and the form of these arguments. */
function fits(declared: readonly Argument[], words: readonly string[]): boolean {
  const last = declared.at(-1);
  if (declared.slice(words.length).some(({ required }) => required)) return false;
  if (words.length > declared.length && !last?.variadic) return false;
  try {
    for (const [at, word] of words.entries()) (declared[at] ?? last)?.parseArg?.(word, undefined);
    return true;
  } catch {
    return false;
  }
}
