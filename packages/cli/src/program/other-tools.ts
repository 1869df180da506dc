/** Commands and options of Kamal, Dokku, Heroku and Docker, with their Idunn equivalents. */
const OWN: readonly (readonly [words: RegExp, own: string])[] = [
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
  [/^(?:postgres:connect|pg:psql|psql|dbc)$/, 'idunn postgres shell SERVICE'],
  [/^(?:mysql|mariadb):connect$/, 'idunn mysql shell SERVICE'],
  [/^(?:postgres|mysql|mariadb):import$/, 'idunn restore SERVICE --from FILE'],
  [/^(?:postgres|mysql|mariadb):export$/, 'idunn backup SERVICE'],
  [/^app$/, 'idunn logs, idunn exec or idunn restart'],
  [/^--tail$/, 'idunn logs --follow or --lines N'],
];

/** Adds the Idunn equivalent to the error for another tool's command or option. It replaces any spelling suggestion. */
export function withOwnCommand(error: string): string {
  const [line, word = ''] = /^error: unknown (?:command|option) '([^']+)'/.exec(error) ?? [];
  const own = OWN.find(([words]) => words.test(word))?.[1];
  return own === undefined ? error : `${line}\n(Did you mean ${own}?)\n`;
}
