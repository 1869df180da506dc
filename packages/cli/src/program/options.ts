import { type Command, Option } from 'commander';
import { containerName, digestName, operationName, reasonText, wholeNumber } from './arguments.ts';
import { withPreconditions } from './preconditions.ts';

/** Receives a command's exit code. */
export type Finish = (code: number) => void;

export const operation = new Option(
  '--operation-id <id>',
  'idempotency key: no machine runs a request with this id twice',
).argParser(operationName);
export const reason = new Option('--reason <text>', 'why you ask; idunn history shows it').argParser(reasonText);
export const detach = new Option('--detach', 'return once the command is recorded');
export const timeout = new Option(
  '--timeout <seconds>',
  'stop following after this many seconds; the work continues',
).argParser(wholeNumber);
export const plain = new Option('--plain', 'print a plain line for each phase, even on a terminal');
export const verbose = new Option('--verbose', 'also show Idunn’s internal details');

export const accept = new Option(
  '--accept <consent>',
  'consent to the one loss or risk that a question named; may be repeated',
).argParser((consent, earlier: readonly string[] | undefined) => [...(earlier ?? []), consent]);

/** Adds the options of every command that asks for a transaction and follows it. */
export const withTransactionOptions = (command: Command): Command =>
  (command.options.includes(verbose) ? command : command.addOption(verbose))
    .addOption(reason)
    .addOption(operation)
    .addOption(detach)
    .addOption(timeout)
    .addOption(plain);

/** The same options plus preconditions, for a command that is a single request to the engine. */
export const withCommandOptions = (command: Command): Command => withPreconditions(withTransactionOptions(command));

export const allowBreakingOption = (): Option =>
  new Option('--allow-breaking <pair>', 'accept the one change of contracts that an error named').argParser(digestName);

export const containerOption = (text: string): Option =>
  new Option('--container <name>', text).argParser(containerName);
