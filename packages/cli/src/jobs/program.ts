import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { processName, targetName } from '../program/arguments.ts';
import { detach, type Finish, reason, timeout } from '../program/options.ts';

export function jobCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const job = idunn.command('job').description('list and run the scheduled jobs of a service');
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
    .argument('<job>', 'the id of a [[job]] in its recipe', processName)
    .addOption(reason)
    .addOption(detach)
    .addOption(timeout)
    .action(async (target: string, name: string, _options, command: Command) => {
      const { jobRun } = await import('./job.ts');
      finish(await jobRun(environment, target, name, command.optsWithGlobals()));
    });
}
