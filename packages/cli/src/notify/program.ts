import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import type { Finish } from '../program/options.ts';

const KINDS = ['slack', 'discord', 'mattermost', 'telegram', 'ntfy', 'mail', 'heartbeat', 'webhook'];

const collect = (one: string, all: readonly string[] = []): string[] => [...all, one];

const EXAMPLES = `
What to give as the URL:
  Slack, Discord, Mattermost  the webhook's URL
  Telegram                    the bot's token, with --to CHAT
  ntfy                        https://ntfy.sh/TOPIC, or https://:TOKEN@HOST/TOPIC
  mail                        smtp://USER:PASSWORD@HOST:587, with --to ADDRESS
  heartbeat                   a URL that raises an alarm unless it is called;
                              Idunn calls it every minute
  webhook                     any URL, with --kind webhook; it gets JSON`;

export function notifyCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const notify = idunn.command('notify').description('send incidents to a chat, a phone or a mailbox');
  const actions = () => import('./notify.ts');
  notify
    .command('add')
    .description('send a test message to a channel, and add the channel if it arrives')
    .argument('[url]', 'a secret; leave it out to type it hidden, or to give it on standard input')
    .addOption(new Option('--kind <kind>', 'the service, if the URL does not show it').choices(KINDS))
    .option('--name <name>', 'its name; a channel of that name is replaced (default: its kind)', targetName)
    .option('--to <recipient>', 'a Telegram chat, or a mail address; may be repeated', collect)
    .option('--from <address>', 'the sender of mail (default: the login, or else the recipient)')
    .option('--deployments', 'also announce deployments and rollbacks')
    .addHelpText('after', EXAMPLES)
    .action(async (url: string | undefined, _options, command: Command) => {
      finish(await (await actions()).addChannel(environment, url, command.optsWithGlobals()));
    });
  notify
    .command('list')
    .description('list the channels, and how the last message to each went')
    .action(async (_options, command: Command) => {
      finish(await (await actions()).listChannels(environment, command.optsWithGlobals()));
    });
  notify
    .command('test')
    .description('send a test message, and show what came back')
    .argument('[name]', 'a channel (default: all)')
    .action(async (name: string | undefined, _options, command: Command) => {
      finish(await (await actions()).testChannels(environment, name, command.optsWithGlobals()));
    });
  notify
    .command('remove')
    .description('remove a channel')
    .argument('<name>', 'a channel')
    .action(async (name: string, _options, command: Command) => {
      finish(await (await actions()).removeChannel(environment, name, command.optsWithGlobals()));
    });
}
