import type { Command } from 'commander';
import { retainedName, targetName } from './arguments.ts';
import type { Environment } from './edge/environment.ts';
import { allowBreakingOption, type Finish, withCommandOptions } from './program-options.ts';

export function releaseCommands(idunn: Command, environment: Environment, finish: Finish): void {
  withCommandOptions(
    idunn
      .command('rollback')
      .description('go back to an earlier release and its settings, without a build')
      .argument('<target>', 'a target', targetName)
      .option(
        '--to <build>',
        'a build, commit or release from idunn release list (default: the previous release)',
        retainedName,
      )
      .addOption(allowBreakingOption()),
  ).action(async (target: string, _options, command: Command) => {
    const { rollback } = await import('./commands/rollback.ts');
    finish(await rollback(environment, target, command.optsWithGlobals()));
  });
  idunn
    .command('release')
    .description('show the releases that Idunn retains')
    .command('list')
    .description('list the releases that a target can roll back to')
    .argument('<target>', 'a target', targetName)
    .action(async (target: string, _options, command: Command) => {
      const { listReleases } = await import('./commands/rollback.ts');
      finish(await listReleases(environment, target, command.optsWithGlobals()));
    });
}
