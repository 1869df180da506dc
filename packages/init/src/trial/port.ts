import { hasAnswered, setting, type TrialAttempt, type TrialFinding, type TrialStart } from './model.ts';
import { linesWith, prefixOf, variableNamesIn } from './suspects.ts';

const [PORT, ADDRESS] = ['{endpoint-port}', '{endpoint-host}:{endpoint-port}'];
const FIRST_UNPRIVILEGED_PORT = 1024;
const NAMES_PORT = /(?:^|_)(?:PORT|ADDR|ADDRESS|LISTEN|BIND)$/;
const FLAG = /["'](?:--?)?((?:http[-.]|web[-.]|server[-.]|listen[-.])?(?:port|addr|address|listen|bind|http))["']/i;

/** Reports whether the app listens on the port that Idunn gives it. */
export function portFindings(start: TrialStart): readonly TrialFinding[] {
  const { seen, recipe } = start;
  const port = seen.askedPort ?? seen.listening[0]?.port;
  if (port === undefined || seen.givenPort === null) return [];
  // An open port alone proves nothing. A failing program may have one, as gunicorn does while its workers die.
  if (!hasAnswered(seen)) return [];
  if (seen.listening.some((listener) => listener.port === seen.givenPort)) {
    return [{ id: 'listens', kind: 'seen', what: 'it starts, and listens on the port that Idunn gives it' }];
  }
  const fixed: TrialAttempt = {
    change: `service.port = ${port}`,
    edits: [{ kind: 'key', section: 'service', key: 'port', value: port }],
  };
  return [
    {
      id: 'port',
      kind: 'fault',
      what: `it listens on port ${port}, and not on the one that Idunn gives it`,
      remedy:
        'Each build needs a port of its own. Make the app read PORT, or pass { slot = "endpoint-port" } in the ' +
        'variable or argument that it reads.',
      attempts: recipe.service?.image === undefined ? waysToTell(start, port) : [fixed],
      ...(!recipe.service?.image && port >= FIRST_UNPRIVILEGED_PORT && { lastResort: onItsOwnPort(port) }),
    },
  ];
}

const onItsOwnPort = (port: number): NonNullable<TrialFinding['lastResort']> => ({
  change: `Idunn gives it port ${port}, one build at a time`,
  edits: [
    { kind: 'grant', section: 'endpoint', key: 'from_port', value: port },
    { kind: 'grant', section: 'endpoint', key: 'to_port', value: port },
    { kind: 'grant', section: 'rollout', key: 'strategy', value: 'stop-then-start' },
    { kind: 'grant', section: 'rollout', key: 'reason', value: `it always listens on port ${port}` },
  ],
  cost: {
    what: `nothing moves it from port ${port}, so each deployment stops the old build first`,
    remedy: `Keep port ${port} free, and closed in your firewall. Or make the app read PORT.`,
  },
});

/**
 * Attempts to tell the app its port: first the variables and flags on source lines with that port, then usual names.
 */
function waysToTell(start: TrialStart, port: number): readonly TrialAttempt[] {
  const lines = linesWith(start, String(port));
  const valueFor = (name: string): string => (/port$/i.test(name) ? PORT : ADDRESS);
  const variable = (name: string): TrialAttempt => setting(name, valueFor(name));
  const flags = [...new Set(lines.flatMap((line) => FLAG.exec(line)?.[1] ?? []))].map((name): TrialAttempt => {
    const value = `--${name}=${valueFor(name)}`;
    return { change: `the argument ${value}`, edits: [{ kind: 'item', section: 'service', key: 'args', value }] };
  });
  const prefix = prefixOf(start);
  const namesNearPort = variableNamesIn(lines, NAMES_PORT).filter((name) => !name.startsWith('DEFAULT'));
  const namesElsewhere = variableNamesIn(
    linesWith(start, '_PORT'),
    /^(?:\w+_)?(?:HTTP|SERVER|APP|WEB|LISTEN|API)_PORT$/,
  );
  const usual = [`${prefix}_PORT`, ...namesElsewhere.slice(0, 2), 'SERVER_PORT', `${prefix}_SERVER_PORT`];
  const others = [...new Set(usual)].filter((name) => !namesNearPort.includes(name));
  const given = start.recipe.service?.required_environment ?? [];
  const untried = namesNearPort.filter((name) => !given.includes(name)).slice(0, 3);
  return [...untried.map(variable), ...flags.slice(0, 2), ...others.map(variable)];
}
