import { resolve } from 'node:path';
import { refusal } from '@idunn/kernel';
import { type Command, CommanderError } from 'commander';
import { refuse, useSocket } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { ANSWERED, givenOptions, wordsOf } from '../remote/program.ts';
import { worksRemotely } from '../remote/reach.ts';
import { TENANT_COMMANDS } from '../tenant.ts';
import type { Finish } from './options.ts';

/** `--socket`: runs the command as a tenant, or refuses it before it has touched anything. */
export function socketOption(idunn: Command, environment: Environment, finish: Finish): void {
  idunn.option('--socket <path>', 'act as a tenant, over its socket; the fleet’s files are not read');
  idunn.hook('preAction', (_idunn, action) => {
    const options = idunn.opts<{ socket?: string; host?: unknown; fleet?: string; json?: boolean }>();
    const path = options.socket ?? (environment.variable('IDUNN_SOCKET') || undefined);
    const by = options.socket === undefined ? 'IDUNN_SOCKET' : '--socket';
    const command = wordsOf(action).join(' ');
    if (path === undefined || command === 'completion' || command.startsWith('__')) return;
    if (options.fleet !== undefined) idunn.error(`error: ${by} cannot be used with --fleet`);
    const isRemote = command !== 'bridge' && Boolean(options.host ?? environment.variable('IDUNN_HOST'));
    const given = givenOptions(action);
    // A command that works through --host needs none of the daemon's files, so it works over a socket too. The
    // exception is a backup's file, which only the bridge can carry.
    const namesFile = command === 'backup' && given.some((option) => ['to', 'verify', 'try', 'files'].includes(option));
    if (command === 'bridge' || (TENANT_COMMANDS.has(command) && worksRemotely(command, given) && !namesFile)) {
      return useSocket(environment, { directory: isRemote ? path : resolve(environment.directory, path), by });
    }
    const reason = `This form of idunn ${command} is not for a tenant, and ${by} names a tenant’s socket.`;
    finish(refuse(environment, options.json ?? false, refusal('operator-only', reason)));
    throw new CommanderError(0, ANSWERED, '');
  });
}
