import type { Answer, UnpreparedMachine } from '@idunn/client';
import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetHere } from '../program/here.ts';
import { runOnServer } from '../remote/run-on-server.ts';
import type { SshDestination } from '../remote/ssh.ts';

/** Runs a command that works on the server's files. Some of them have a part to do on this machine. */
export async function onServer(
  environment: Environment,
  destination: SshDestination,
  command: Command,
  name: string,
): Promise<Answer<number>> {
  switch (name) {
    case 'init':
      if ('image' in command.opts()) return runOnServer(environment, destination);
      return (await import('./init.ts')).initOnServer(environment, destination, command.optsWithGlobals());
    case 'try':
      return (await import('./try.ts')).tryOnServer(environment, destination, command.optsWithGlobals());
    case 'add': {
      // A missing repository is no error here, because `add --to` needs none.
      const tree = await (await import('../init/work-tree.ts')).openWorkTree(environment);
      // A Compose project has no recipe from which the server could read its name.
      const isNamed = 'to' in command.opts() || (tree.ok && tree.value.recipe !== null);
      const argv = [
        ...environment.argv,
        ...(isNamed ? [] : ['--to', await targetHere(environment, command, '.', `${command.args[0]} --to `)]),
      ];
      const grant = async (machine: UnpreparedMachine): Promise<Answer<null>> =>
        (await import('../machines/ask-owner.ts')).askAndGrant(environment, machine, command.optsWithGlobals());
      return runOnServer({ ...environment, argv }, destination, { grant, ...(tree.ok && { workTree: tree.value }) });
    }
    case 'machine allow':
      return runOnServer(environment, { ...destination, mayLackFleet: true });
    case 'setup':
      return (await import('./setup.ts')).setUpServer(environment, destination, command.optsWithGlobals());
    case 'upgrade': {
      const { upgradeServer } = await import('./upgrade.ts');
      return upgradeServer(environment, destination, command.args[0], command.optsWithGlobals());
    }
    default:
      return runOnServer(environment, destination);
  }
}
