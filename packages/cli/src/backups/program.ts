import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { backupPath, momentName, pathInBackup, targetName } from '../program/arguments.ts';
import { orHere } from '../program/here.ts';
import { accept, type Finish, reason, withCommandOptions } from '../program/options.ts';
import { noPreconditions } from '../program/preconditions.ts';

const WHAT = 'a service; use --fleet instead for Idunn’s own records, keys and configuration';

const OF_TRANSACTION = ['operationId', 'detach', 'timeout'];

function restoredName(text: string): string {
  if (/[./]/.test(text)) throw new InvalidArgumentError('Name a backup with --from: idunn restore --from FILE');
  return targetName(text);
}

/**
 * True if `--fleet` follows the command, with or without a directory, and no target is given. Any mixture is a usage
 * error.
 */
function isOfFleet(
  { argv }: Environment,
  command: Command,
  target: string | undefined,
  onlyOfTargets: readonly string[],
): target is undefined {
  const options = command.opts();
  if (target !== undefined) {
    if (options['wholeFleet'] === true) command.error('error: name a service or --fleet, not both');
    if ((options['confirm'] ?? target) !== target) command.error(`error: --confirm does not name ${target}`);
    return false;
  }
  const isNamed = argv.slice(argv.indexOf(command.name())).some((word) => /^--fleet(?:=|$)/.test(word));
  if (!isNamed) command.error("error: missing required argument 'service', or --fleet");
  const odd = command.options.find(
    (one) => onlyOfTargets.includes(one.attributeName()) && one.attributeName() in options,
  );
  if (odd !== undefined) command.error(`error: ${odd.long} does not go with --fleet`);
  return true;
}

/** The commands that copy a service's state out and back in. */
export function backupCommands(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('backup')
    .description('write a copy of a service’s data, or with --fleet of Idunn’s own records and keys')
    .addArgument(orHere('[service]', WHAT).argParser(targetName))
    .addOption(new Option('--whole-fleet').hideHelp())
    .option(
      '--to <file>',
      'a new .tar.gz file, or a directory for it (default: the service’s backup directory)',
      backupPath,
    )
    .addOption(new Option('--list', 'list the backups in the service’s backup directory').conflicts(['to', 'reason']))
    .addOption(
      new Option('--verify <file>', 'check only a backup’s checksums, and load nothing').conflicts([
        'to',
        'list',
        'reason',
      ]),
    )
    .addOption(
      new Option('--try [file]', 'test restore: start the app on a throwaway copy of a backup (default: the newest)')
        .argParser(backupPath)
        .conflicts(['to', 'list', 'verify', 'reason']),
    )
    .addOption(
      new Option('--open [file]', 'open a shell in a throwaway copy of a backup (default: the newest)')
        .argParser(backupPath)
        .conflicts(['to', 'list', 'verify', 'reason', 'try']),
    )
    .addOption(
      new Option('--files [path]', 'list the volumes, folders and files in the newest backup, or those in this path')
        .argParser(pathInBackup)
        .conflicts(['to', 'list', 'verify', 'reason', 'try', 'open']),
    )
    .option('--from <file>', 'with --files: look into this backup instead', backupPath)
    .addOption(reason)
    .action(async (target: string | undefined, options: object, command: Command) => {
      if ('from' in options && !('files' in options)) command.error('error: --from goes with --files');
      if (isOfFleet(environment, command, target, ['list', 'try', 'open', 'files'])) {
        const { backUpFleet } = await import('../fleet/fleet-backup.ts');
        return finish(await backUpFleet(environment, command.optsWithGlobals()));
      }
      const { backup } = await import('./backup.ts');
      finish(await backup(environment, target, command.optsWithGlobals()));
    });
  withCommandOptions(
    idunn
      .command('restore')
      .description('replace a service’s data by a backup that you choose, and restart it; the old data is kept')
      .addArgument(orHere('[service]', WHAT).argParser(restoredName))
      .addOption(new Option('--whole-fleet').hideHelp())
      .option('--confirm <name>', 'with --fleet: the fleet’s id, to replace records and keys that are here')
      .option(
        '--from <file>',
        'a file that idunn backup wrote, in this fleet or another; or a dump of a database or of Redis',
        backupPath,
      )
      .addOption(
        new Option('--at <time>', 'in a region: the bucket’s copy as of then, such as 10m (ago) or 2027-01-31T14:05')
          .argParser(momentName)
          .conflicts(['from', 'fromService']),
      )
      .addOption(new Option('--latest', 'the newest backup that no restore made').conflicts(['from', 'at']))
      .addOption(new Option('--with-code', 'also deploy the commit that the backup’s data belongs to').conflicts('at'))
      .addOption(
        new Option('--with-parts', 'also restore its Redis to the same time, without being asked').conflicts('at'),
      )
      .option('--from-service <name>', 'restore a backup of that other service', targetName)
      .addOption(accept)
      .addOption(
        new Option('--path <path>', 'restore only this volume, folder or file; idunn backup --files lists them')
          .argParser(pathInBackup)
          .conflicts(['withCode', 'withParts', 'fromService']),
      )
      .addOption(
        new Option('--missing', 'with --path: bring back only the files that are gone, and stop nothing').conflicts(
          OF_TRANSACTION,
        ),
      )
      .addOption(
        new Option('--beside', 'with --path: write a copy beside the live data, and stop nothing').conflicts([
          'missing',
          ...OF_TRANSACTION,
        ]),
      ),
  ).action(async (target: string | undefined, options: { from?: string; path?: string }, command: Command) => {
    const { from, path } = options;
    const mode = ['missing', 'beside'].find((flag) => flag in options);
    if (mode !== undefined && path === undefined) command.error(`error: --${mode} goes with --path`);
    if (mode !== undefined) noPreconditions(command, `--${mode}`);
    const onlyOfTargets = [...OF_TRANSACTION, 'at', 'latest', 'withCode', 'withParts', 'fromService', 'path'];
    if (isOfFleet(environment, command, target, onlyOfTargets)) {
      if (from === undefined) command.error("error: required option '--from <file>' not specified");
      noPreconditions(command, 'the whole fleet');
      const { restoreFleet } = await import('../fleet/fleet-backup.ts');
      return finish(await restoreFleet(environment, command.optsWithGlobals()));
    }
    if (path !== undefined) {
      const { restorePath } = await import('./restore-path.ts');
      return finish(await restorePath(environment, target, command.optsWithGlobals()));
    }
    const { restore } = await import('./restore.ts');
    finish(await restore(environment, target, command.optsWithGlobals()));
  });
}
