// Decides what `idunn add` writes.

import { sectionsOf, textOfSections, valueAt, withKey } from '@idunn/config/toml';
import { majorOfServer, type NamedServer, otherMajor, parseServer, SERVERS, versionOfServer } from '@idunn/kernel';
import { withDefaults } from '@idunn/kernel/defaults';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { parse } from 'smol-toml';
import { withRecipe } from '../write/image.ts';
import { type DataInFile, isFileValue, leaveSqlite, storesOf } from './sqlite.ts';
import { serverValue } from './variables.ts';
import {
  serverBinding,
  type WantedServer,
  type WrittenServer,
  withCommandGranted,
  withServer,
  withServerStore,
} from './write.ts';

export interface AdditionOrder extends NamedServer {
  readonly app: string;
  /** The texts of the fleet's bindings, by service. */
  readonly bindings: ReadonlyMap<string, string>;
  /**
   * The app's recipe. For a work tree, `found` is the result of `serverVariables`, with the kind as the link's name.
   */
  readonly tree: { readonly recipe: string; readonly found?: Readonly<Record<string, string>> } | null;
  /** The app's stored secrets that have a value. */
  readonly secrets: readonly string[];
  /** Further variables that should lead to the server. */
  readonly variables: readonly string[];
  /** Switch the app to the new server even if it already has one. */
  readonly replace: boolean;
  /** The fleet's services that run now. */
  readonly running: readonly string[];
  /** The port that was asked for. */
  readonly port?: number | undefined;
  /** Whether a server has neither served nor made files in this state root. */
  readonly isUnused: (target: string, root: string) => boolean;
  readonly dataIn: DataInFile;
}

export interface ChosenServer {
  readonly target: string;
  readonly link: string;
  /** The server's existing binding, changed to the requested version. `null` for a new server. */
  readonly text: string | null;
  /** The state root of a server that has a binding, and has never run. */
  readonly unused?: string;
  /**
   * Set if the major version changes, so that the server starts in an empty directory. `owners` are the services with a
   * store in the old one.
   */
  readonly moved?: { readonly from: string; readonly to: string; readonly owners: readonly string[] };
}

/** The value at a key path of a TOML text, with the defaults applied. */
export const at = (text: string | undefined, ...path: readonly string[]): unknown =>
  valueAt(withDefaults(parse(text ?? '')).value, path);
const entriesAt = (text: string, key: string): [string, unknown][] => Object.entries(Object(at(text, key)));
export const isElsewhere = (binding: string): boolean =>
  (at(binding, 'node') ?? 'local') !== 'local' || at(binding, 'region') !== undefined;

/** The server that the app links to already, or the name of a new one. Throws for a binding that is no TOML. */
export function chooseServer(order: AdditionOrder): Answer<ChosenServer> {
  const { app, kind, version, bindings, replace, running, port } = order;
  const binding = bindings.get(app);
  if (binding === undefined) return declined('target-unknown', `no binding has ${app}`, 'Run idunn init first.');
  if (at(binding, 'source', 'server') || at(binding, 'workload', 'driver') === 'static-release') {
    const reason = `a server goes only beside an app, and ${app} is none`;
    return declined('feature-not-yet-supported', reason, 'Name the app with --to, or use a hosted server.');
  }
  if (at(binding, 'region', 'failover_without_confirmation') === true) {
    const reason = `${app} fails over without confirmation, and nothing would stop its server on a silent machine`;
    return declined('feature-not-yet-supported', reason, 'Take failover_without_confirmation out of its binding.');
  }

  const serverOf = (target: string) => parseServer(String(at(bindings.get(target), 'source', 'server')));
  const links = entriesAt(binding, 'link').map(([link, to]) => ({ link, target: String(valueAt(to, ['service'])) }));
  const linked = links.find(({ target }) => serverOf(target)?.kind === kind);
  const { link, target } = linked ?? { link: kind, target: `${app}-${kind}` };
  const text = bindings.get(target) ?? null;
  const { kind: existingKind, version: existingVersion } = serverOf(target) ?? {};
  const oldVersion = versionOfServer({ kind, version: existingVersion });
  if (text !== null && (existingKind !== kind || (!linked && at(text, 'part_of') !== app))) {
    return declined('init-exists', `${target} is another service already`, `Rename it, or run idunn remove ${target}.`);
  }
  if (text === null) return answered({ target, link, text });

  const [root, listen] = [String(at(text, 'state', 'root')), Object(at(text, 'route', 'listen'))];
  let changed = sectionsOf(text);
  if (version !== undefined) changed = withKey(changed, 'source', 'server', `${kind}:${version}`, '');
  const isOtherPort = port !== undefined && port !== listen.port;
  if (order.isUnused(target, root)) {
    if (isOtherPort) changed = withKey(changed, 'route', 'listen', { ...listen, port }, '');
    return answered({ target, link, text: textOfSections(changed), unused: root });
  }
  if (isOtherPort) {
    const reason = `${target} keeps its port ${listen.port}, at which its clients and restores look for it`;
    return declined('init-exists', reason, 'Leave out --port, which is for a server that has never run.');
  }

  if (version === undefined || oldVersion === null) return answered({ target, link, text });
  const [from, wanted] = [majorOfServer(kind, oldVersion), majorOfServer(kind, version)];
  // For MySQL, "8" is any of its major versions. Planning then compares the installed ones.
  const isSameMajor = `${from}.`.startsWith(`${wanted}.`) || wanted.startsWith(`${from}.`);
  if (isSameMajor) return answered({ target, link, text: textOfSections(changed) });

  const servicesNamingServer = (table: string, key: string): string[] =>
    [...bindings].flatMap(([name, bindingText]) =>
      entriesAt(bindingText, table).some(([, entry]) => valueAt(entry, [key]) === target) ? name : [],
    );
  const owners = servicesNamingServer('secret', 'server');
  const runningClient = [...owners, ...servicesNamingServer('link', 'service')].find((name) => running.includes(name));
  if (!replace || runningClient !== undefined) {
    const { code, reason, remedy } = otherMajor({ app, target, kind, old: from, wanted });
    if (!replace) return declined(code, reason, remedy);
    return declined(
      code,
      `${runningClient} still runs on ${target}`,
      `Run idunn down ${runningClient}, and this command again.`,
    );
  }
  // The server keeps its name, port and password, because a restore uses the login of the app's last plan.
  const moved = { from: root, to: `${root.replace(new RegExp(`-${from}$`), '')}-${wanted}`, owners };
  return answered({ target, link, text: textOfSections(withKey(changed, 'state', 'root', moved.to, '')), moved });
}

export interface Addition {
  /** The binding of the server, if that is new. */
  readonly server: string;
  readonly binding: string;
  /** `null` if the binding holds the recipe, or none is at hand. */
  readonly recipe: string | null;
  /** The variables that lead to the server. */
  readonly variables: readonly string[];
  /** What the user must still do to the recipe. */
  readonly notes: readonly string[];
  /** The app has had no database in this server so far. */
  readonly isNewDatabase: boolean;
}

/**
 * Adds the server to the app's recipe and binding. Refuses if the app would stop using its existing data. Throws if an
 * edit fails.
 */
export function addition(
  order: AdditionOrder,
  wanted: WantedServer & ChosenServer,
  stateRoot: string,
): Answer<Addition> {
  const { app, kind, tree, replace } = order;
  const [before = '', server, link] = [order.bindings.get(app), serverBinding(wanted), wanted.link];
  const { store, target, text } = server;
  const otherDatabase = Object.values(SERVERS).find(
    (product) => product.store && product.store !== store && at(before, 'state', product.store),
  );
  if (store !== null && otherDatabase !== undefined) {
    const remedy = 'Take that store out of its recipe and binding first.';
    return declined(
      'init-exists',
      `${app} has a ${otherDatabase.title} store, and an app has one database server`,
      remedy,
    );
  }

  const recipe = tree?.recipe ?? (at(before, 'source', 'fallback', 'recipe') as string | undefined);
  const stores = storesOf(recipe);
  const id =
    stores.find((entry) => entry.kind === store)?.id ?? (stores.some((entry) => entry.id === 'db') ? kind : 'db');
  const { known, added, taken } = variablesOf(order, before, server, link, id);

  const secret = store && ((at(before, 'state', store, 'secret') as string | undefined) ?? store);
  const table = secret && at(before, 'secret', secret);
  const isNewDatabase = store !== null && valueAt(table, ['server']) !== target;
  if (secret && (table ? isNewDatabase : order.secrets.includes(secret))) taken.push(`the secret ${secret}`);
  if ((at(before, 'link', link, 'service') ?? target) !== target) taken.push(`the link ${link}`);
  if (taken.length > 0 && !replace) {
    const remedy = 'To use a new, empty server in its place, add --replace. Back up first: no data moves by itself.';
    return declined('init-exists', `${app} has a server already, in ${taken.join(' and ')}`, remedy);
  }

  const [bound, moving] = [entriesAt(before, 'environment'), Object.keys(added)];
  const afterSqlite = leaveSqlite({ ...order, recipe, bound, moving });
  if (!afterSqlite.ok) return afterSqlite;
  const leavesFile = bound.some(([name, value]) => moving.includes(name) && isFileValue(value));
  // Refuse a `--replace` that would replace nothing, because the user may expect it to empty the server.
  if (replace && taken.length === 0 && !leavesFile && wanted.text !== null && !wanted.unused && !wanted.moved) {
    const reason = `${target} would keep its data, because --replace empties a server only for another major version`;
    return declined('init-exists', reason, 'Leave out --replace.');
  }

  // An earlier run that could not edit the recipe has set its variables only in the binding.
  const earlier = store === null || stores.some((entry) => entry.id === id) ? [] : bound;
  const logins = earlier.flatMap(([name, value]) =>
    new RegExp(`\\{state-\\w+:${id}}`).test(JSON.stringify(value)) ? name : [],
  );
  const names = [...new Set([...logins, ...moving])];
  const baseRecipe = afterSqlite.value.recipe;
  const edited =
    baseRecipe === undefined || store === null ? baseRecipe : withServerStore(baseRecipe, server, names, id);

  const isFirst = store !== null && at(before, 'state', store) === undefined;
  let linked = withServer(before, server, added, stateRoot);
  // The release command is granted only from the operator's own work tree, which alone has `found`. A commit must not
  // grant itself anything (I11).
  if (store !== null && tree?.found && edited !== baseRecipe) linked = withCommandGranted(linked, tree.recipe);
  const binding = tree === null && edited !== undefined ? withRecipe(linked, () => edited) : linked;

  const lines = `[[state.store]] with id = "${id}", kind = "${store}", and ${names.join()} in required_environment`;
  const notes = [...afterSqlite.value.notes, ...(isFirst ? notesOn(edited, binding, lines) : [])];
  const variables = [...new Set([...known, ...names])];
  return answered({ server: text, binding, recipe: tree && (edited ?? null), variables, notes, isNewDatabase });
}

/**
 * `known` lists the variables that already lead to the server, and `added` has those to set. `taken` describes the
 * added ones that now name another server.
 */
function variablesOf(order: AdditionOrder, binding: string, server: WrittenServer, link: string, id: string) {
  const [{ kind, tree }, { store }] = [order, server];
  const slots = store === null ? [`{dependency-host:${link}}`] : [`{state-url:${id}}`, `{state-host:${id}}`];
  const bound = new Map(entriesAt(binding, 'environment'));
  const known = [...bound.keys()].filter((name) =>
    slots.some((slot) => JSON.stringify(bound.get(name)).includes(slot)),
  );
  const discovered = known.length > 0 ? {} : (tree?.found ?? {});
  const isUnnamed = known.length + order.variables.length + Object.keys(discovered).length === 0;
  const given = (isUnnamed ? [server.variable] : order.variables).map((variable) => [
    variable,
    serverValue(kind, link, variable),
  ]);
  // The values name the default link or store in their placeholders. Put this app's own name there.
  const [defaultSlotName, slotName] = store === null ? [kind, link] : ['db', id];
  const values = Object.entries<string>({ ...discovered, ...Object.fromEntries(given) }).map(
    ([name, value]) => [name, value.replaceAll(`:${defaultSlotName}}`, `:${slotName}}`)] as const,
  );
  const taken = values.flatMap(([name, value]) =>
    (bound.get(name) ?? value) === value || isFileValue(bound.get(name)) ? [] : `the variable ${name}`,
  );
  return { known, added: Object.fromEntries(values), taken };
}

/** What is left to do for an app's first database. `lines` are those that its recipe needs. */
function notesOn(recipe: string | undefined, binding: string, lines: string): readonly string[] {
  const migrates = at(recipe, 'release_command') ?? at(recipe, 'migration') ?? at(binding, 'source', 'image');
  return [
    ...(recipe === undefined ? [`The recipe needs ${lines}. In its repository, this command adds them.`] : []),
    ...(migrates ? [] : ['If a command creates its tables, name it in the recipe: docs/guides/migrations.md.']),
  ];
}
