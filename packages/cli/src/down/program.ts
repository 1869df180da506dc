import { type Command, Option } from 'commander';
import { isSeveral, more, parallel } from '../batches/program.ts';
import type { Environment } from '../edge/environment.ts';
import {
  backupPath,
  type ReplicaArgument,
  replicaArgument,
  replicaArguments,
  subjectName,
  targetName,
} from '../program/arguments.ts';
import { accept, type Finish, plain, reason, withCommandOptions } from '../program/options.ts';

/** The commands that scale or end a service, or end a fleet. */
export function downCommands(idunn: Command, environment: Environment, finish: Finish): void {
  withCommandOptions(
    idunn
      .command('scale')
      .description('set the number of replicas of a service, or of a project’s websites and workers')
      .argument('<service>', 'a service', targetName)
      .argument(
        '<replicas>',
        'how many; in a Compose project also api=3, or api=default for the number in the compose file',
        replicaArgument,
      )
      .argument('[more...]', 'further numbers of a project, such as worker=2', replicaArguments),
  ).action(async (target: string, first: ReplicaArgument, others: ReplicaArgument[], _options, command: Command) => {
    const { scale } = await import('./scale.ts');
    finish(await scale(environment, target, [first, ...others], command.optsWithGlobals()));
  });
  withCommandOptions(
    idunn
      .command('down')
      .description('drain and stop a service until the next up; its data is kept')
      .argument('<service-or-profile>', 'a service, or profile:NAME; dependents go first', subjectName)
      .addArgument(more)
      .addOption(parallel),
  ).action(async (first: string, others: string[], _options, command: Command) => {
    const subjects = [first, ...others];
    if (isSeveral(subjects)) {
      const { batchCommand } = await import('../batches/batch.ts');
      return finish(await batchCommand(environment, 'down', subjects, command.optsWithGlobals()));
    }
    const { down } = await import('./down.ts');
    finish(await down(environment, first, command.optsWithGlobals()));
  });
  withCommandOptions(
    idunn
      .command('remove')
      .description('stop a service and delete what Idunn keeps of it; its data stays unless you ask')
      .argument('<service>', 'a service', targetName)
      .option('--confirm <name>', 'the service’s name, instead of typing it')
      .option('--delete-state', 'also delete its stores')
      .addOption(accept)
      .option('--with-parts', 'also remove its servers and other parts, without being asked')
      .option('--backup', 'take it down and back up its data first')
      .option('--no-backup', 'do not offer a backup')
      .addOption(
        new Option('--backup-to <file>', 'like --backup, to this file or directory')
          .argParser(backupPath)
          .conflicts('backup'),
      ),
  ).action(async (target: string, _options, command: Command) => {
    const { remove } = await import('../removal/remove.ts');
    finish(await remove(environment, target, command.optsWithGlobals()));
  });
  const fleet = idunn.command('fleet').description('end the whole fleet, with its daemon and helpers');
  for (const [verb, what] of [
    ['down', 'take every service down, then end the daemon and its helpers'],
    ['remove', 'remove every service, end the fleet and delete Idunn’s files; data and backups stay'],
  ] as const) {
    const ending = fleet
      .command(verb)
      .description(what)
      .addOption(reason)
      .addOption(plain)
      .action(async (_options, command: Command) => {
        const { endFleet } = await import('../fleet/fleet.ts');
        finish(await endFleet(environment, verb, command.optsWithGlobals()));
      });
    if (verb === 'remove') ending.option('--confirm <name>', 'the fleet’s id, instead of typing it');
  }
}
