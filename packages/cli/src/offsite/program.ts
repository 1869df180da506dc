import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { collect, targetName } from '../program/arguments.ts';
import { orHere } from '../program/here.ts';
import { accept, type Finish, reason } from '../program/options.ts';

const URL = 'an S3 bucket such as https://s3.example.org/BUCKET, sftp://USER@HOST/DIRECTORY, or an absolute path';
const KEY = 'the file with the secret age key';
const ACCESS_HELP = `
The bucket's key is asked for, or read from standard input as lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=….
For SFTP, the key is a private ssh key. A folder needs none.`;

const withAccess = (command: Command): Command =>
  command
    .argument('<url>', URL)
    .option(
      '--credentials-file <file>',
      'read the bucket’s key from this file of AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=… lines, or the ssh key for SFTP',
    )
    .addOption(new Option('--instance-role', 'use the role of this EC2 instance').conflicts('credentialsFile'))
    .option('--ca-file <file>', 'the PEM file of the store’s private certificate authority')
    .addHelpText('after', ACCESS_HELP);

/** The commands that upload backups to a bucket and restore them. */
export function offsiteCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const offsite = idunn
    .command('offsite')
    .description('keep encrypted backups in S3, SFTP or a folder, and restore from there');
  withAccess(offsite.command('init').description('test a bucket, make a key, and send all backups there from now on'))
    .option('--key <file>', `${KEY}; it is made if it is missing (default: ~/idunn-offsite.key)`)
    .option('--recipient <age1…>', 'encrypt with age to this public key, and make none; may be repeated', collect)
    .addOption(
      new Option(
        '--format <format>',
        'restic uploads changes hourly, age whole backups daily (default: the present one, else restic)',
      ).choices(['restic', 'age']),
    )
    .addOption(accept)
    .action(async (url: string, _options, command: Command) => {
      const { offsiteInit } = await import('./init.ts');
      finish(await offsiteInit(environment, url, command.optsWithGlobals()));
    });
  offsite
    .command('list')
    .description('list the backups in the bucket, and those that wait for their upload')
    .action(async (_options, command: Command) => {
      const { offsiteList } = await import('./commands.ts');
      finish(await offsiteList(environment, command.optsWithGlobals()));
    });
  offsite
    .command('backup')
    .description('back up every service and the fleet now, and wait until all is in the bucket')
    .addOption(reason)
    .action(async (_options, command: Command) => {
      const { offsiteBackup } = await import('./commands.ts');
      finish(await offsiteBackup(environment, command.optsWithGlobals()));
    });
  offsite
    .command('fetch')
    .description('download and decrypt one backup, for idunn restore')
    .addArgument(orHere('[backup]', 'a service for its newest backup, or a name that idunn offsite list shows'))
    .requiredOption('--key <file>', KEY)
    .option('--to <directory>', 'where the file goes (default: the current directory)')
    .action(async (name: string, _options, command: Command) => {
      const { offsiteFetch } = await import('./commands.ts');
      finish(await offsiteFetch(environment, name, command.optsWithGlobals()));
    });
  withAccess(
    offsite.command('restore').description('after a machine is lost: bring back one service, or the whole fleet'),
  )
    .requiredOption('--key <file>', KEY)
    .option('--service <service>', 'only this app with its added servers; other apps there stay', targetName)
    .option('--on <machine>', 'where it goes: USER@SERVER, or for a lost agent’s service a machine of the fleet')
    .option('--source <folder>', 'which fleet or machine, where the bucket holds several')
    .option('--skip <backup>', 'take the backup before this one, as when it is damaged; may be repeated', collect)
    .option('--yes', 'confirm that the old machine has stopped, and ask nothing')
    .addOption(accept)
    .option('--confirm <name>', 'the fleet’s id, to replace records and keys that are here')
    .option('--socket-directory <directory>', 'where a new PostgreSQL server has its socket (default: /run/postgresql)')
    .option('--no-setup', 'start the daemon in the background, without the users and the unit of idunn setup')
    .action(async (url: string, _options, command: Command) => {
      const { offsiteRestore } = await import('./restore.ts');
      finish(await offsiteRestore(environment, url, command.optsWithGlobals()));
    });
}
