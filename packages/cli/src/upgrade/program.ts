import { type Command, Option } from 'commander';
import type { CommonOptions } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { type Finish, reason } from '../program/options.ts';

/** The commands that move a fleet to another version of Idunn. */
export function upgradeCommands(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('upgrade')
    .description('move the fleet to this command’s version of Idunn, or to a package; no service is touched')
    .argument('[package]', 'an archive; without --host also a .tgz file, or what npm can install')
    .option('--back', 'return to the version before the last upgrade')
    .option('--check', 'say from what to what and check the version, but change nothing')
    .option('--confirm <name>', 'where --back forgets records: the fleet’s id, instead of typing it')
    .addOption(reason)
    .addOption(new Option('--named').hideHelp())
    .action(async (spec: string | undefined, { back }: { back?: boolean }, command: Command) => {
      if (spec !== undefined && environment.caller) command.error('error: with --host, the package is an archive here');
      if (spec !== undefined && back === true) command.error('error: --back takes no package');
      const { upgrade } = await import('./upgrade.ts');
      finish(await upgrade(environment, spec, command.optsWithGlobals()));
    });
  idunn
    .command('relocate')
    .description('move the fleet that --fleet names out of another user’s directory; its services keep running')
    .argument('<directory>', 'the fleet’s new directory, on the same file system')
    .action(async (directory: string, _options, command: Command) => {
      const { fleet, json = false } = command.optsWithGlobals<CommonOptions>();
      if (fleet === undefined) return command.error('error: name the fleet’s present directory with --fleet');
      const { relocate } = await import('../fleet/relocate.ts');
      finish(await relocate(environment, directory, { fleet, json }));
    });
  idunn
    .command('__check-fleet', { hidden: true })
    .description('read the fleet’s files and a copy of its records, for the upgrade to this version')
    .action(async (_options, command: Command) => {
      const { checkFleet } = await import('./upgrade.ts');
      finish(await checkFleet(environment, command.optsWithGlobals()));
    });
}
