import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import { orHere } from '../program/here.ts';
import type { Finish } from '../program/options.ts';

const STOPPED = { freeze: 'deployments', hold: 'restarts' } as const;

export function stopCommands(idunn: Command, environment: Environment, finish: Finish, kind: 'freeze' | 'hold'): void {
  const stop = idunn.command(kind).description(`suspend or resume ${STOPPED[kind]}`);
  for (const [verb, what] of [
    ['engage', `stop ${STOPPED[kind]} before their next irreversible step`],
    ['clear', `resume ${STOPPED[kind]}, or replace an unreadable record`],
    ['status', 'show who suspended them, why and when'],
  ] as const) {
    const command = stop
      .command(verb)
      .description(what)
      .addArgument(orHere('[service]', 'a service; use --fleet instead for all services').argParser(targetName))
      .addOption(new Option('--whole-fleet').hideHelp())
      .option('--store <file>', 'use this record file directly, without a fleet or a daemon')
      .option('--target-id <id>', 'with --store: the record’s service', targetName)
      .option('--owner-user <login>', 'with --store: who owns the record, if not you')
      .action(async (target: string | undefined, _options, self: Command) => {
        const { changeStop } = await import('./stop.ts');
        finish(await changeStop(environment, kind, verb, target, self.optsWithGlobals()));
      });
    if (verb === 'engage') command.requiredOption('--reason <text>', 'the reason, shown to anyone who is blocked');
    if (verb === 'clear') command.option('--reason <text>', 'the reason to record');
  }
}
