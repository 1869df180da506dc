import { SERVERS, SQL_SERVER_KINDS } from '@idunn/kernel/server-kinds';
import type { Command } from 'commander';
import { fullName } from './here.ts';

type Equivalent = readonly [words: RegExp, own: string];

/** Commands and options of Kamal, Dokku, Heroku and Docker, with their Idunn equivalents. */
const EQUIVALENTS: readonly Equivalent[] = [
  [/^(?:deploy|redeploy|start|ps:start|ps:rebuild)$/, 'idunn up'],
  [/^(?:stop|ps:stop)$/, 'idunn down SERVICE'],
  [/^ps:restart$/, 'idunn restart'],
  [/^ps:scale$/, 'idunn scale'],
  [/^(?:ps|ps:report|apps|apps:list|details)$/, 'idunn status'],
  [/^config:set$/, 'idunn env set NAME=VALUE'],
  [/^config:unset$/, 'idunn env unset NAME'],
  [/^config(?::show|:get)?$/, 'idunn env list'],
  [/^(?:run|enter|shell|console)$/, 'idunn exec SERVICE -- COMMAND'],
  [/^(?:create|apps:create)$/, 'idunn init'],
  [/^(?:destroy|apps:destroy)$/, 'idunn remove SERVICE'],
  [/^(?:audit|events|releases)$/, 'idunn history'],
  [/^domains(?::report)?$/, 'idunn domain list'],
  [/^domains:(?:remove|clear)$/, 'idunn domain remove NAME'],
  [/^http-auth:(?:disable|off)$/, 'idunn password remove'],
  [/^(?:domains:(?:add|set)|letsencrypt:enable)$/, 'idunn domain add NAME'],
  [/^http-auth(?::\w+)?$/, 'idunn password set'],
  [/^(?:postgres:(?:create|link)|accessory)$/, 'idunn postgres setup SERVICE'],
  [/^(?:pg:psql|psql|dbc)$/, 'idunn postgres shell SERVICE'],
  ...SQL_SERVER_KINDS.flatMap((kind): readonly Equivalent[] => [
    [new RegExp(`^${kind}:connect$`), `idunn ${SERVERS[kind].store} shell SERVICE`],
    [new RegExp(`^${kind}:import$`), 'idunn restore SERVICE --from FILE'],
    [new RegExp(`^${kind}:export$`), 'idunn backup SERVICE'],
  ]),
  [/^app$/, 'idunn logs, idunn exec or idunn restart'],
  [/^--tail$/, 'idunn logs --follow or --lines N'],
];

/** Adds the Idunn equivalent to the error for another tool's command or option. It replaces any spelling suggestion. */
export function withOwnCommand(error: string, command?: Command): string {
  const suggestion = command && error.startsWith('error: too many arguments') && meantByVerb(command);
  if (suggestion) return `${error}(${suggestion})\n`;
  const [line, word = ''] = /^error: unknown (?:command|option) '([^']+)'/.exec(error) ?? [];
  const equivalent = EQUIVALENTS.find(([words]) => words.test(word))?.[1];
  return equivalent === undefined ? error : `${line}\n(Did you mean ${equivalent}?)\n`;
}

const OPTION_FOR: Readonly<Record<string, string>> = { ls: 'list', tail: 'follow', test: 'try' };

/** Suggests the right command if the user typed a verb in place of the service, as in `idunn backup list`. */
export function meantByVerb(command: Command): string | undefined {
  const [word = '', ...rest] = command.args;
  const flag = `--${OPTION_FOR[word] ?? word}`;
  const didYouMean = (...words: string[]): string => `Did you mean ${words.join(' ')}?`;
  const [name, option] = [fullName(command), command.options.find(({ long }) => long === flag)];
  if (option?.required) return didYouMean(name, flag, rest[0] ?? option.flags.replace(/.* /, ''));
  if (option || word === 'help') return didYouMean(name, ...rest, flag);
  if (flag === '--list' && name === 'idunn restore') return didYouMean('idunn backup', ...rest, flag);
  // A verb such as `list` must never lead to the suggestion of a command that changes something.
  const verbs = / (?:status|logs|history|incidents)$/.test(name)
    ? /^(?:list|ls|show|all)$/
    : /^(?:create|new|now|run)$/;
  return verbs.test(word) ? didYouMean(name, ...rest) : undefined;
}
