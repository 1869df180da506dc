import { type Command, Option } from 'commander';
import { backupPath, targetName } from './arguments.ts';
import type { Environment } from './edge/environment.ts';
import { type Finish, reason, withTransactionOptions } from './program-options.ts';

/** The commands that copy a service's state out and back in. */
export function backupCommands(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('backup')
    .description('write a verified copy of a target’s state, while it runs or is down')
    .argument('<target>', 'a target', targetName)
    .option(
      '--to <file>',
      'a new .tar.gz file, or a directory for it (default: the target’s backup directory)',
      backupPath,
    )
    .addOption(new Option('--list', 'list the backups in the target’s backup directory').conflicts(['to', 'reason']))
    .addOption(
      new Option('--verify <file>', 'check a backup as a restore would, and change nothing').conflicts([
        'to',
        'list',
        'reason',
      ]),
    )
    .addOption(reason)
    .action(async (target: string, _options, command: Command) => {
      const { backup } = await import('./commands/backup.ts');
      finish(await backup(environment, target, command.optsWithGlobals()));
    });
  withTransactionOptions(
    idunn
      .command('restore')
      .description('stop a target, replace its state by a backup, and start it again; the old state is kept')
      .argument('<target>', 'a target', targetName)
      .requiredOption('--from <file>', 'a file that idunn backup wrote, in this fleet or another', backupPath),
  ).action(async (target: string, _options, command: Command) => {
    const { restore } = await import('./commands/restore.ts');
    finish(await restore(environment, target, command.optsWithGlobals()));
  });
}
