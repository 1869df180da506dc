import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { packageCommands } from '../packages/program.ts';
import { retainedName, targetName } from '../program/arguments.ts';
import { accept, allowBreakingOption, type Finish, verbose, withCommandOptions } from '../program/options.ts';
import { buildStatusCommands } from './build-status-program.ts';

export function releaseCommands(idunn: Command, environment: Environment, finish: Finish): void {
  withCommandOptions(
    idunn
      .command('rollback')
      .description('go back to an earlier release and its settings, without a build')
      .argument('<service>', 'a service', targetName)
      .option(
        '--to <build>',
        'a build, commit or release from idunn release list (default: the previous release)',
        retainedName,
      )
      .addOption(allowBreakingOption())
      .addOption(accept)
      .addOption(verbose),
  ).action(async (target: string, _options, command: Command) => {
    const { rollback } = await import('../deploy/rollback.ts');
    finish(await rollback(environment, target, command.optsWithGlobals()));
  });
  const release = idunn
    .command('release')
    .description('show builds, revoke, retire or allow them, and push or pull them');
  buildStatusCommands(release, environment, finish);
  packageCommands(release, environment, finish);
}
