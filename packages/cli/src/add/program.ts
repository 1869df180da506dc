import { SERVER_KINDS, type ServerProduct } from '@idunn/kernel';
import { Argument, type Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { collect, portNumber, targetName } from '../program/arguments.ts';
import { OR_HERE, targetHere } from '../program/here.ts';
import { type Finish, plain, reason, verbose } from '../program/options.ts';

const EXAMPLES = `
The server is a service named SERVICE-KIND, on loopback, with a generated password.
A second run changes nothing but the version. A new major version starts empty:
stop and back up the service, add that version with --replace, and restore the backup.
A lone Dockerfile gets the server as a container, whose data stays with a new version.
For a compose file, the command prints the lines to add.

Examples:
  idunn add redis
  idunn add postgres 18 --to shop
  idunn add mysql --variable DB_HOST --variable DB_PASSWORD`;

export function addCommand(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('add')
    .description('give a service a database or Redis server, and start that')
    .addArgument(new Argument('<kind>', 'the server').choices(SERVER_KINDS))
    .argument('[version]', 'such as 17 or 8.4; MariaDB has that of the machine’s package')
    .option('--to <service>', `the service that uses it ${OR_HERE}`, targetName)
    .option('--variable <name>', 'also set this variable; its ending, such as _HOST, says to what', collect)
    .option('--port <port>', 'a new server’s port on loopback (default: a free one)', portNumber)
    .option('--replace', 'leave a hosted server, a SQLite file with data or another major version for an empty server')
    .option('--yes', 'allow what the server needs on the service’s machine, without asking')
    .addOption(reason)
    .addOption(plain)
    .addOption(verbose)
    .addHelpText('after', EXAMPLES)
    .action(async (kind: ServerProduct, version: string | undefined, { to, variable = [] }, command: Command) => {
      if (!/^\d{1,4}(?:\.\d{1,4}){0,2}$/.test(version ?? '0')) command.error('error: a version looks like 17 or 8.4');
      if (!(variable as string[]).every((name) => /^[A-Za-z_]\w{0,127}$/.test(name))) {
        command.error('error: --variable takes the name of a variable, without a value');
      }
      const sent = environment.caller?.workTree?.recipe ?? null;
      const app =
        to ??
        (await import('../init/again.ts')).targetIn(sent) ??
        (await targetHere(environment, command, '.', `${command.args[0]} --to `));
      finish(
        await (await import('./add.ts')).addServer(environment, app, { kind, version }, command.optsWithGlobals()),
      );
    });
}
