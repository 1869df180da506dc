// The binding of a server that Idunn runs, and what an app's files need to use it.

import {
  keyOf,
  quoted,
  sectionsOf,
  type TomlSection,
  textOfSections,
  valueIn,
  withItem,
  withKey,
  withoutCommentLines,
  withSection,
  withTable,
} from '@idunn/config/toml';
import { type NamedServer, SERVER_PASSWORD, SERVERS } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { isShellName } from '../guess/started.ts';
import { stateText } from '../write/binding.ts';
import { comment, lines, listOf, paragraphs, setting } from '../write/toml.ts';

export interface WantedServer extends NamedServer {
  /** The service that it is part of. */
  readonly app: string;
  /** The name by which the app calls it, such as a compose file's `db`. Defaults to the kind. */
  readonly link?: string;
  /** Defaults to `APP-KIND`. */
  readonly target?: string;
  /** The services that get its password. Defaults to the app. */
  readonly clients?: readonly string[];
  /** The app's machine, if that has an agent. */
  readonly node?: string | undefined;
  /** The app is in a region, so its server must be too. */
  readonly inRegion?: boolean;
  readonly stateRoot: string;
  /** A free port of the machine's loopback, for its route. */
  readonly port: number;
  /** Under a root daemon: the user that it runs as. */
  readonly user?: string | undefined;
}

export interface WrittenServer {
  readonly target: string;
  /** The server's binding. */
  readonly text: string;
  /** The app's usual variable for its URL. */
  readonly variable: string;
  /** The kind of store that the app's recipe needs. */
  readonly store: string | null;
  /** The lines for the app's binding, by table, without variables. `withServer` writes them. */
  readonly tables: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
}

/** The id of a new store in a server. */
const STORE = 'db';

/** Where the search for a free port begins. The usual port is avoided, since the machine's own server may need it. */
export const firstPortOf = ({ kind }: NamedServer): number => SERVERS[kind].port + 10_000;

export function serverBinding(wanted: WantedServer): WrittenServer {
  const { app, kind, link = kind, target = `${app}-${kind}`, clients = [], user } = wanted;
  const { title, port, store, version: usual } = SERVERS[kind];
  // A packaged server has the machine's version.
  const version = usual && (wanted.version ?? usual);
  const text = paragraphs([
    comment(`The ${title} server of ${app}. Idunn has its recipe: docs/reference/servers.md.`),
    lines(
      'schema = "idunn.binding/v1"',
      setting('target', target),
      setting('part_of', app),
      setting('node', wanted.node),
    ),
    `[source]\nserver = ${quoted(version === null ? kind : `${kind}:${version}`)}`,
    `[state]\nroot = ${quoted(wanted.stateRoot)}`,
    `[secret.${SERVER_PASSWORD}]\nstored = true\ngenerate = true`,
    [
      '# The services that may use the password.',
      '[[credential]]',
      `capability = ${quoted(link)}`,
      `secret = ${quoted(SERVER_PASSWORD)}`,
      `targets = ${listOf(clients.length > 0 ? clients : [app])}`,
    ].join('\n'),
    user === undefined ? null : `[workload]\nuser = ${quoted(user)}`,
    '[endpoint]',
    `[route]\nprotocol = "tcp"\nlisten = { host = "127.0.0.1", port = ${wanted.port} }`,
    wanted.inRegion === true ? '[region]' : null,
  ]);
  const linked = { [`link.${keyOf(link)}`]: { service: target, port } };
  if (store === null) return { target, text, variable: 'REDIS_URL', store, tables: linked };
  const tables = { ...linked, [`secret.${store}`]: { server: target }, state: { [store]: { secret: store } } };
  return { target, text, variable: 'DATABASE_URL', store, tables };
}

/**
 * The app's binding with the server's lines and these variables. Other lines and comments stay. `stateRoot` is for a
 * binding that has no state yet.
 */
export function withServer(
  binding: string,
  { tables, store }: WrittenServer,
  variables: Readonly<Record<string, unknown>>,
  stateRoot: string,
): string {
  let sections = sectionsOf(binding);
  if (store !== null && valueIn(sections, 'state', 'root') === undefined) {
    // Without state, the app's builds overlapped during a deployment. With PostgreSQL they can continue to.
    const overlaps = store === 'postgres' && valueIn(sections, 'route', 'protocol') !== 'tcp';
    const more = `\ntransition = "migrate"${overlaps ? '\noverlap = true' : ''}`;
    const [, state] = sectionsOf(`\n${stateText(stateRoot, more)}`);
    // Remove the alternate user: two users would run the service by turns, and only one can own the data.
    if (!overlaps) sections = withKey(sections, 'workload', 'alternate_user', null, '');
    if (state !== undefined) sections = withSection(sections, state, () => false);
  }
  if (store !== null) {
    // A migration requires an undo by default. A change that the app makes at its start needs the line.
    if (valueIn(sections, 'state', 'transition') !== 'migrate' && valueIn(sections, 'state', store) === undefined)
      sections = withDefault(sections, 'state', 'require_undo', true);
    // Remove the settings of the database that this server replaces.
    sections = withKey(sections, 'state', 'own_database', null, '');
    sections = sections.map((one) =>
      one.name === `secret.${store}` ? { ...one, entries: one.entries.filter(({ key }) => key === 'server') } : one,
    );
  }
  for (const [table, values] of Object.entries({ ...tables, environment: variables })) {
    for (const [key, value] of Object.entries(values)) sections = withKey(sections, table, key, value, '');
  }
  return textOfSections(sections);
}

const withDefault = (sections: readonly TomlSection[], table: string, key: string, value: unknown) =>
  valueIn(sections, table, key) === undefined ? withKey(sections, table, key, value, '') : sections;

/** The app's binding with what the recipe's release command needs. It keeps what the operator has set. */
export function withCommandGranted(binding: string, recipe: string): string {
  const requests = sectionsOf(recipe);
  if (!requests.some(({ name }) => name === 'release_command')) return binding;
  const sections = withDefault(sectionsOf(binding), 'state', 'transition', 'migrate');
  const shell = String(valueIn(requests, 'release_command', 'interpreter'));
  if (!isShellName(shell)) return textOfSections(sections);
  return textOfSections(withDefault(sections, `interpreter.${shell}`, 'path', `/bin/${shell}`));
}

/** The app's recipe with the server's store, unless it has one of that kind, and asking for these variables. */
export function withServerStore(recipe: string, { store }: WrittenServer, variables: readonly string[], id = STORE) {
  let sections = sectionsOf(recipe);
  if (store !== null && !sections.some(({ name }) => valueIn(sections, name, 'kind') === store)) {
    const stateless = sectionsOf(withoutCommentLines(recipe, `# ${MARKS.noState}`));
    sections = withTable(stateless, `state.store#${id}`, { id, kind: store }, '');
  }
  for (const name of variables) sections = withItem(sections, 'service', 'required_environment', name, '');
  return textOfSections(sections);
}
