import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { retainedName, targetName } from './arguments.ts';
import { OR_HERE, targetHere } from './here.ts';
import { lifeCommands } from './life.ts';
import { allowBreakingOption, type Finish, verbose, withCommandOptions } from './options.ts';
import { packageCommands } from './package.ts';

export function releaseCommands(idunn: Command, environment: Environment, finish: Finish): void {
  withCommandOptions(
    idunn
      .command('rollback')
      .description('go back to an earlier release and its settings, without a build')
      .argument('[target]', `a target ${OR_HERE}`, targetName)
      .option(
        '--to <build>',
        'a build, commit or release from idunn release list (default: the previous release)',
        retainedName,
      )
      .addOption(allowBreakingOption())
      .addOption(verbose),
  ).action(async (named: string | undefined, _options, command: Command) => {
    const target = named ?? (await targetHere(environment, command));
    const { rollback } = await import('../commands/rollback.ts');
    finish(await rollback(environment, target, command.optsWithGlobals()));
  });
  const release = idunn
    .command('release')
    .description('show builds, revoke, retire or admit them, and push or pull them');
  lifeCommands(release, environment, finish);
  packageCommands(release, environment, finish);
}
