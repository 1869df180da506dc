import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import {
  containerName,
  machineName,
  momentName,
  regularExpression,
  targetName,
  wholeNumber,
} from '../program/arguments.ts';
import type { Finish } from '../program/options.ts';
import { containerOption } from '../program/options.ts';
import { meantByVerb } from '../program/other-tools.ts';

type LogFlags = { readonly access?: boolean; readonly container?: string };

export function logsCommand(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('logs')
    .description('show the logs of a service’s most recent start')
    .argument('<service>', 'a service', targetName)
    .argument('[container]', 'show only this container of a Compose project', containerName)
    .option('-f, --follow', 'keep printing new lines')
    .option('-n, --lines <lines>', 'show only the last N lines (of a search: 1000)', wholeNumber)
    .option('--since <when>', 'show every start from then on: 30s, 10m, 2h, 7d, or a date and time', momentName)
    .addOption(new Option('--until <when>', 'show no line after then').argParser(momentName).conflicts('follow'))
    .option('--search <text>', 'find a text, in any case, in every kept start; with --access, in the paths')
    .addOption(new Option('--status <code>', 'show the requests answered with 404, 5xx…').implies({ access: true }))
    .addOption(
      new Option('--grep <pattern>', 'show only lines that match a regular expression')
        .argParser(regularExpression)
        .conflicts(['search', 'until', 'status']),
    )
    .option(
      '--process <name>',
      'show one process or job (the service is main), or a failed step: build or rehearsal',
      containerName,
    )
    .addOption(containerOption('the same as [container]').conflicts(['process', 'access']))
    .option('--replica <number>', 'show only one replica', wholeNumber)
    .option('--previous', 'show the start before the most recent, such as one that crashed')
    .option('--machine <name>', 'in a region, ask this machine instead of the one that runs the service', machineName)
    .option('--raw', 'keep colours and other control characters')
    .addOption(
      new Option('--access', 'show the requests of its route instead').conflicts(['process', 'replica', 'previous']),
    )
    .action(async (target: string, named: string | undefined, { access, container }: LogFlags, command: Command) => {
      // Catch a call such as `idunn logs tail shop`. The error then says what to type.
      if (named !== undefined && (access || meantByVerb(command)))
        command.error("error: too many arguments for 'logs'.");
      if (access === true) {
        const { accessLog } = await import('./access-log.ts');
        return finish(await accessLog(environment, target, command.optsWithGlobals()));
      }
      const { logs } = await import('./logs.ts');
      const process = named ?? container;
      finish(await logs(environment, target, { ...command.optsWithGlobals(), ...(process && { process }) }));
    });
}
