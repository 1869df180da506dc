import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { portNumber, targetName, urlPath } from '../program/arguments.ts';
import type { Finish } from '../program/options.ts';

function unitName(text: string): string {
  const isOtherKind = /\.(?:socket|timer|target|mount|path|slice|scope)$/.test(text);
  if (/^\w[\w:.@\\-]{0,240}$/.test(text) && !isOtherKind) return text;
  throw new InvalidArgumentError('Give the name of a systemd service, such as notes or notes.service.');
}

function originals(text: string, before: readonly (readonly [string, string])[] = []): typeof before {
  const [, id, path] = /^([a-z0-9][a-z0-9-]{0,62})=(.+)$/s.exec(text) ?? [];
  if (id === undefined || path === undefined) throw new InvalidArgumentError('Give ID=PATH.');
  return [...before, [id, path]];
}

export function adoptCommand(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('adopt')
    .description('move a running systemd service and its data to Idunn; it says the downtime first, and can go back')
    .argument('<unit>', 'a running service', unitName)
    .argument('[command...]', 'after --: the command that starts the program, if the unit’s own is not understood')
    .option('--user', 'the unit is one of your own user')
    .option('--target <name>', 'the service’s name in the fleet (default: the unit’s)', targetName)
    .option('--repository <directory>', 'the program’s directory in its Git work tree (default: where it runs)')
    .option('--port <port>', 'the port to take over, if it listens on several', portNumber)
    .option('--store <id=path>', 'the database or directory that holds a store now; may be repeated', originals)
    .option('--health <path>', 'a path that answers 200 while the program is healthy', urlPath)
    .addOption(new Option('--tcp', 'route raw TCP').conflicts('health'))
    .option('--back', 'go back to the unit, with the writes made under Idunn')
    .addOption(new Option('--finish', 'disable the unit, and end the way back').conflicts('back'))
    .option('--yes', 'do not ask')
    .addOption(new Option('--print', 'say what would be done, and stop nothing').conflicts('yes'))
    .action(async (unit: string, words: string[], _options, command: Command) => {
      const { adopt } = await import('./adopt.ts');
      finish(await adopt(environment, unit, words, command.optsWithGlobals()));
    });
}
