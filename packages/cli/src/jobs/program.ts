import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { containerName, processName, targetName } from '../program/arguments.ts';
import { detach, type Finish, reason, timeout } from '../program/options.ts';
import { spanMs } from '../program/when.ts';

const EXAMPLES = `
Examples:
  idunn job add shop cleanup --schedule '30 2 * * *' --in api -- python manage.py clearsessions
  idunn job add shop dump --schedule @daily --in db 'pg_dump -U "$POSTGRES_USER" > /backups/shop.sql'`;

function timeLimit(text: string): number {
  const ms = spanMs(text);
  if (ms === null || ms === 0) throw new InvalidArgumentError('Give a duration such as 90s, 10m or 2h.');
  return ms;
}

export function jobCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const job = idunn.command('job').description('add, list and run the scheduled jobs of a service');
  job
    .command('list')
    .description('show each job with its next time and its last outcome')
    .argument('<service>', 'a service', targetName)
    .action(async (target: string, _options, command: Command) => {
      const { jobList } = await import('./job.ts');
      finish(await jobList(environment, target, command.optsWithGlobals()));
    });
  job
    .command('run')
    .description('run a job now, and wait for its outcome')
    .argument('<service>', 'a service', targetName)
    .argument('<job>', 'the job’s name', processName)
    .addOption(reason)
    .addOption(detach)
    .addOption(timeout)
    .action(async (target: string, name: string, _options, command: Command) => {
      const { jobRun } = await import('./job.ts');
      finish(await jobRun(environment, target, name, command.optsWithGlobals()));
    });
  job
    .command('add')
    .description('schedule a command in a Compose project, or replace the job of that name; needs no deployment')
    .argument('<service>', 'a service', targetName)
    .argument('<job>', 'a name for the job', processName)
    .argument('[command...]', 'a quoted shell line, or after -- a program and its arguments')
    .requiredOption('--schedule <cron>', 'when it runs, such as "30 2 * * *" or @daily')
    .option('--in <container>', 'the service of the compose file to run it in (default: the only one)', containerName)
    .option('--time-zone <zone>', 'the schedule’s time zone, such as Europe/Oslo (default: UTC)')
    .option('--time-limit <duration>', 'end a run after this long, such as 10m (default: 1h)', timeLimit)
    .addOption(
      new Option('--overlap <rule>', 'if the last run has not ended (default: skip)').choices([
        'skip',
        'queue',
        'replace',
      ]),
    )
    .addOption(reason)
    .addHelpText('after', EXAMPLES)
    .action(async (target: string, name: string, words: string[], _options, command: Command) => {
      const { jobAdd } = await import('./change.ts');
      finish(await jobAdd(environment, target, { job: name, words }, command.optsWithGlobals()));
    });
  job
    .command('remove')
    .description('remove a job of a Compose project, and end its run')
    .argument('<service>', 'a service', targetName)
    .argument('<job>', 'the job’s name', processName)
    .addOption(reason)
    .action(async (target: string, name: string, _options, command: Command) => {
      const { jobRemove } = await import('./change.ts');
      finish(await jobRemove(environment, target, name, command.optsWithGlobals()));
    });
}
