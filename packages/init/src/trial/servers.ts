import { DATABASES } from '@idunn/kernel';
import { LOGIN_PARTS, type LoginPart, partNamed } from '../postgres/logins.ts';
import { errorsOf } from './messages.ts';
import { setting, storesOfRecipe, type TrialAttempt, type TrialFinding, type TrialStart } from './model.ts';
import { linesWith, variableNamesIn } from './suspects.ts';

const OTHER_SERVERS: Readonly<Record<number, string>> = {
  25: 'a mail server',
  465: 'a mail server',
  587: 'a mail server',
  5672: 'RabbitMQ',
  9200: 'Elasticsearch',
  11211: 'Memcached',
};

/** The name of what usually listens on a port. */
const serverOn = (port: number): string | undefined =>
  Object.values(DATABASES).find((database) => database.port === port)?.title ?? OTHER_SERVERS[port];
/** Names of variables with a server's address. Redis is left out, because a trial may provide one. */
const SERVER_ADDRESS =
  /(?:DATA(?:BASE|SOURCE)|DB|SQL|PG|POSTGRES|MONGO|AMQP|RABBIT|ELASTIC|S3)\w*(?:UR[LI]|DSN|HOST|SERVER|ENDPOINT)/i;
const NAMES_SHOWN = 5;

/** The servers that the app tried to reach. A trial has no network, so none of them answered. */
export function serverFindings(start: TrialStart): readonly TrialFinding[] {
  const { seen, recipe } = start;
  const isNeeded = errorsOf(start) !== '';
  const database = storesOfRecipe(recipe).find(({ kind }) => kind === 'postgres');
  const dialled = [...new Set(seen.dialled.map(({ port }) => port))].map((port): TrialFinding => {
    const [id, server = `port ${port}`] = [`dials ${port}`, serverOn(port)];
    if (server !== 'PostgreSQL') {
      const rehearse = isNeeded ? ' If it cannot start without, set rehearsal.network = true in the binding.' : '';
      const remedy =
        server === 'Redis'
          ? 'Run idunn add redis --variable NAME, with the variable in which it looks for the address.'
          : `Run that server, and give the app its address with idunn env set.${rehearse}`;
      return { id, kind: 'question', what: `it connects to ${server}, at an address that is not Idunn’s`, remedy };
    }
    if (database === undefined) {
      const remedy = 'Run idunn init --postgres --overwrite, or give the address of your own with idunn env set.';
      return { id, kind: 'question', what: 'it connects to PostgreSQL, and the recipe has no such store', remedy };
    }
    return {
      id,
      kind: 'fault',
      what: 'it looks for PostgreSQL at an address of its own',
      remedy: `Set the variable that it reads to "{state-url:${database.id}}" in the binding.`,
      attempts: loginAttempts(start, database.id),
    };
  });

  const names = [...new Set(seen.lookedUp.map(({ name }) => name))];
  if (names.length === 0) return dialled;
  const remedy =
    'A trial has no network. A name from a compose file, such as db or redis, will not resolve live either.';
  const what = `it looks up ${names.slice(0, NAMES_SHOWN).join(', ')}`;
  return [...dialled, { id: 'looks up', kind: 'question', what, remedy }];
}

/** The servers that the trial lacked. An app may answer 200 with a page that reports their absence. */
export const untriedServers = ({ dialled, lookedUp, placeholders }: TrialStart['seen']): readonly string[] => [
  ...new Set([
    ...dialled.flatMap(({ port }) => serverOn(port) ?? []),
    ...lookedUp.flatMap(({ name }) => (name.includes('.') ? [] : `the host ${name}`)),
    ...placeholders.flatMap((name) => (SERVER_ADDRESS.test(name) ? `the server of ${name}` : [])),
  ]),
];

const partOf = (name: string): LoginPart | null => partNamed(/CONNECTION_STRING$|[A-Z]*$/.exec(name)?.[0] ?? '');

/** Attempts to give the app its database login: first in the sources' URL variables, then in those for its parts. */
function loginAttempts(start: TrialStart, store: string): readonly TrialAttempt[] {
  const lines = ['DATABASE', 'DB_', 'POSTGRES'].flatMap((part) => linesWith(start, part));
  const names = variableNamesIn(
    lines,
    /^(?!.*(?:TEST|REDIS|MYSQL|MONGO))(?:\w+_)?(?:DATABASE|DB|POSTGRES(?:QL)?)_\w+$/,
  );
  const given = start.recipe.service?.required_environment ?? [];
  const urls = names.filter((name) => partOf(name) === 'url' && !given.includes(name));
  const prefix = names.find((name) => partOf(name) === 'host')?.replace(/[A-Z]+$/, '');
  const edits = LOGIN_PARTS.flatMap((part) => {
    const name = names.find((candidate) => candidate.replace(/[A-Z]+$/, '') === prefix && partOf(candidate) === part);
    return name === undefined ? [] : setting(name, `{state-${part}:${store}}`).edits;
  });
  return [
    ...urls.slice(0, 2).map((name) => setting(name, `{state-url:${store}}`)),
    ...(edits.length === 0 ? [] : [{ change: `the variables ${prefix}… name Idunn’s database`, edits }]),
  ];
}
