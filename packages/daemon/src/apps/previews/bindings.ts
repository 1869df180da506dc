// Generates a preview's bindings from production's. Only the keys that are named here are carried over, so a grant
// that bindings get later does not reach a branch by itself (I11).

import {
  type Binding,
  type BindingDocument,
  isFromGit,
  isStaticBinding,
  type PreviewSettings,
  parseBinding,
  serverStoreOf,
} from '@idunn/config';
import { serverBinding } from '@idunn/init';
import { digestJson, type Outcome, ok, parseServer, SERVERS } from '@idunn/kernel';
import { stringify } from 'smol-toml';
import { followedVariables } from '../domains/host-variables.ts';
import { settingOf } from '../variables/settings.ts';
import type { PreviewMember } from './record.ts';
import { withoutCopiedAddresses } from './template.ts';
import { previewVariables, type SecretSource, withoutCredentials } from './variables.ts';

type Table = Readonly<Record<string, unknown>>;

export interface PreviewOrder {
  readonly app: BindingDocument;
  readonly settings: Pick<
    PreviewSettings,
    'environment' | 'workers' | 'private_images' | 'memory_bytes' | 'cpu_millis'
  >;
  readonly bindings: ReadonlyMap<string, BindingDocument>;
  /** The services of the preview, with the app first. */
  readonly members: readonly PreviewMember[];
  /** The keys of `[source]` that choose the commit. */
  readonly source: Table;
  /** The keys of `[route]` that say where and for whom the app serves. */
  readonly route: Table;
  /** The app's `[compose.websites]`. */
  readonly websites?: Table;
  /** The value that stands in for a password of production. */
  readonly standIn: (password: string) => string;
  /** The secrets of a Compose project whose value is only the URL of one of its containers, keyed by variable name. */
  readonly containerUrls?: Binding['environment'];
  /** Set for a staging. `textOf` renders each file, and `adapt` changes what differs from a preview. */
  readonly variant?: {
    readonly textOf: (table: Table) => string;
    adapt(copy: BindingCopy, member: PreviewMember, from: BindingDocument): BindingCopy;
  };
}

export interface GeneratedBinding {
  readonly member: PreviewMember;
  readonly bound: BindingDocument;
  /** Whether this service is built from the app's branch. */
  readonly sharesSource: boolean;
  readonly secrets: Readonly<Record<string, SecretSource>>;
  readonly random: readonly string[];
  readonly missing: readonly string[];
}

export type BindingCopy = Omit<GeneratedBinding, 'member' | 'bound'> & { readonly table: Table };

const HEADER = '# Idunn writes this file at each push, and deletes it with its preview. Change [previews] of';
const TOP_LEVEL_KEYS =
  'schema tools capabilities network interpreter operator_slot deadlines continuity rollout health';
const SOURCE_KEYS = `origin ref host_keys token_user ca_file image server minimum_revision recipe fallback lfs_pointers
  outside_links colliding_names`;
const RUNNER_KEYS = 'kind image registries allowed_programs network memory_bytes processes cpu_millis';
const STATE_KEYS = 'own_database overlap shared_writers transition irreversible_cut require_undo backup_in_parts';
const COMPOSE_KEYS = 'files dockerfile servers profiles leave_out website health limits untracked public_images';
const ROUTE_KEYS = 'protocol proxy_protocol trusted_proxies idle_ms limits compress real_ip';

export const pick = (table: unknown, keys: string): Table =>
  Object.fromEntries(Object.entries(Object(table)).filter(([key]) => keys.split(/\s+/).includes(key)));
export const mapValues = <T>(table: Readonly<Record<string, T>>, map: (value: T, key: string) => unknown): Table =>
  Object.fromEntries(Object.entries(table).map(([key, value]) => [key, map(value, key)]));
export const unlessEmpty = (table: Table): Table | undefined =>
  Object.values(table).some((value) => value !== undefined) ? table : undefined;

export const sharesSource = ({ source }: Binding, { source: appSource }: Binding): boolean =>
  isFromGit(source) && source.origin === appSource.origin && source.ref === appSource.ref;

/** Generates a binding for each member that production still has. A service comes after those that it links to. */
export function previewBindings(order: PreviewOrder, fileOf: (target: string) => string): Outcome<GeneratedBinding[]> {
  const generated: GeneratedBinding[] = [];
  const previewText = (value: Table): string => `${HEADER} ${order.app.binding.target}.\n${stringify(value)}\n`;
  const textOf = order.variant?.textOf ?? previewText;
  for (const member of order.members) {
    const file = fileOf(member.target);
    const from = member.from === null ? standInServerBinding(order, member, file) : order.bindings.get(member.from);
    if (from === undefined) continue;
    const copy = copyBinding(order, member, from);
    const { table, ...rest } = order.variant?.adapt(copy, member, from) ?? copy;
    const parseTable = (value: Table) => parseBinding(textOf(value), file);
    const firstPass = parseTable(table);
    if (!firstPass.ok) return firstPass;

    const followed = followedVariables(from, firstPass.value);
    const { compose, environment: copied } = firstPass.value.binding;
    const environment = unlessEmpty(
      compose ? withoutCopiedAddresses(followed, copied, order.settings.environment) : followed,
    );
    const bound = from === order.app ? parseTable({ ...table, environment }) : firstPass;
    if (!bound.ok) return bound;
    generated.push({ ...rest, member, bound: bound.value });
  }
  return ok(providersFirst(generated));
}

function standInServerBinding({ members }: PreviewOrder, { target, server, root, port }: PreviewMember, file: string) {
  const [named, app] = [parseServer(server ?? ''), members[0]?.from ?? ''];
  const parsed = named && parseBinding(serverBinding({ ...named, app, target, stateRoot: root, port }).text, file);
  return parsed?.ok ? parsed.value : undefined;
}

/** One of production's bindings, while it is copied. */
interface Original {
  readonly binding: Binding;
  /** The file's own values, and those of the set of defaults that it names. */
  readonly written: Table;
  /** Collects the secrets that the copy names. */
  readonly secrets: Record<string, SecretSource>;
}

function copyBinding(order: PreviewOrder, member: PreviewMember, { binding, document }: BindingDocument) {
  const [app, written] = [order.app.binding, document.value];
  const [original, hasAppSource] = [{ binding, written, secrets: {} }, sharesSource(binding, app)];
  const { source, registry, runner } = buildTables(original, order.settings);
  const { tables, random, missing } = processTables(original, order, member);
  const memberAddress = { port: member.port };
  const table = {
    ...pick(written, TOP_LEVEL_KEYS),
    target: member.target,
    preview_of: app.target,
    part_of: binding === app ? undefined : order.members[0]?.target,
    tenant: app.tenant,
    source: { ...source, ...(hasAppSource && order.source) },
    registry,
    runner,
    compose: binding.compose && {
      ...pick(written['compose'], COMPOSE_KEYS),
      websites: binding === app ? unlessEmpty(order.websites ?? {}) : undefined,
      grants: order.settings.private_images?.map((repository) => `private-image:${repository}`),
    },
    retention: { ...pick(written['retention'], 'cache_bytes'), releases: 2 },
    route: binding.route && {
      ...pick(written['route'], ROUTE_KEYS),
      ...(binding === app
        ? {
            ...pick(written['route'], 'prefixes match_as_text strip_prefix add_prefix allow'),
            ...order.route,
            internal: isAppLinkedTo(order) ? memberAddress : undefined,
          }
        : { listen: memberAddress }),
    },
    ...(isStaticBinding(binding) ? { workload: pick(binding.workload, 'driver') } : tables),
  };
  return { table, secrets: original.secrets, random, missing, sharesSource: hasAppSource };
}

/** Whether a part links to the app, or the app to itself. */
const isAppLinkedTo = ({ app, bindings, members }: PreviewOrder): boolean =>
  members
    .flatMap(({ from }) => Object.values(bindings.get(from ?? '')?.binding.link ?? {}))
    .some(({ service }) => service === app.binding.target);

function buildTables({ binding, written, secrets }: Original, { environment }: PreviewOrder['settings']) {
  /** Copies one of production's secrets. The copy gets no `[secret]` table, so no recipe can ask for it. */
  function copySecret(kind: 'access' | 'shared', { secret }: { readonly secret: string }): Table {
    const name = `${kind}.${secret}`.slice(0, 100);
    secrets[name] = { kind, secret };
    return { secret: name };
  }
  /** A shared credential is named and not copied, so that a staging gets its later values too. */
  const credential = (one: NonNullable<Binding['source']['token']>): Table =>
    one.shared === undefined ? copySecret('access', one) : { shared: one.shared };
  const access = ({ token, deploy_key: key }: Pick<Binding['source'], 'token' | 'deploy_key'>): Table => ({
    token: token && credential(token),
    deploy_key: key && credential(key),
  });
  const runner = mapValues(binding.runner, (runnerTable, name) => ({
    ...pick(Object(written['runner'])[name], RUNNER_KEYS),
    environment: mapValues(runnerTable.environment, (value, variable) => {
      const given = settingOf(Object.hasOwn(environment, variable) ? (environment[variable] ?? null) : null);
      if (given?.kind === 'secret') return copySecret('shared', { secret: given.value });
      // A secret becomes empty instead of random, because a wrong token would fail a download that works without one.
      return given?.value ?? (typeof value === 'string' ? withoutCredentials(variable, value) : '');
    }),
  }));
  const submodule = binding.source.submodule.map((entry) => ({ ...entry, ...access(entry) }));
  return {
    source: { ...pick(written['source'], SOURCE_KEYS), ...access(binding.source), ...(submodule[0] && { submodule }) },
    registry: binding.registry && { ...binding.registry, token: copySecret('access', binding.registry.token) },
    runner: unlessEmpty(runner),
  };
}

function processTables({ binding, written, secrets }: Original, order: PreviewOrder, member: PreviewMember) {
  const [{ app, settings, members }, isServer] = [order, binding.source.server !== undefined];
  const copyOfService = (target: string): string | undefined => members.find(({ from }) => from === target)?.target;
  const database = binding === app.binding ? standInDatabaseTables(binding, members) : null;
  const links = Object.entries(binding.link ?? {}).flatMap(([name, link]) => {
    const service = copyOfService(link.service);
    return service === undefined ? [] : [[name, { ...link, service }] as const];
  });
  const link = { ...database?.link, ...Object.fromEntries(links) };

  // For a server, copy only the variables that its file sets. The others follow from `source.server`.
  const baseEnvironment = isServer ? (Object(written['environment']) as Binding['environment']) : binding.environment;
  const overrides = Object.entries(settings.environment).filter(
    ([name]) => sharesSource(binding, app.binding) || Object.hasOwn(baseEnvironment, name),
  );
  const variables = previewVariables(
    { ...baseEnvironment, ...order.containerUrls },
    {
      hasContainers: binding.compose !== undefined,
      tables: binding.secret,
      links: Object.keys(link),
      overrides: Object.fromEntries(overrides),
      standIn: order.standIn,
    },
  );
  Object.assign(secrets, variables.secrets);
  if (!settings.workers) delete variables.environment['SOLID_QUEUE_IN_PUMA'];

  const secret = mapValues(binding.secret, (table, name) => {
    const server = table.server && copyOfService(table.server);
    // A Compose project gets stand-ins instead of generated secrets. Its databases need their passwords while the data
    // is copied, which is before any secret is generated.
    if (server || (table.generate && !binding.compose)) return server ? { server } : { stored: true, generate: true };
    secrets[name] = { kind: 'stand-in', secret: name };
    return { stored: true };
  });

  const { driver, network, container_root: root, single_process } = binding.workload;
  const store = serverStoreOf(binding.state);
  const tables = {
    workload: {
      ...(driver === 'container' && { driver, network: network && 'bridge', container_root: root && 'mapped' }),
      ...(!isServer && { single_process, workers: settings.workers }),
      user: member.user,
    },
    state: binding.state && {
      ...pick(written['state'], STATE_KEYS),
      // The id becomes the database's name. A preview's name may be too long for that, so the id uses a digest.
      ...(store && { [store.kind]: { secret: store.secret }, id: `preview-${digestJson(member.target).slice(-8)}` }),
      root: member.root,
    },
    environment: unlessEmpty(variables.environment),
    secret: unlessEmpty({ ...secret, ...database?.secret }),
    link: unlessEmpty(link),
    credential: binding.credential?.map((credential) => ({
      ...credential,
      targets: credential.targets.flatMap((to) => copyOfService(to) ?? []),
    })),
    endpoint: binding.endpoint && {},
    limits: unlessEmpty({ ...Object(written['limits']), ...(!isServer && pick(settings, 'memory_bytes cpu_millis')) }),
    // Turn the replay off, because a branch must not see production's requests.
    rehearsal: isServer ? undefined : { ...pick(written['rehearsal'], 'timeout_ms copy_limit_bytes'), replay: 'off' },
  };
  const secretFiles = Object.entries(binding.compose?.untracked ?? {}).flatMap(([path, file]) =>
    'secret' in file ? path : [],
  );
  return { ...variables, random: [...variables.random, ...secretFiles], tables };
}

/** The link and secret for the server that stands in for a hosted database. `null` if there is no such server. */
function standInDatabaseTables(
  { state }: Binding,
  members: readonly PreviewMember[],
): { link: Table; secret: Table } | null {
  const [store, member] = [serverStoreOf(state), members.find(({ from }) => from === null)];
  const { kind } = parseServer(member?.server ?? '') ?? {};
  if (store === undefined || member === undefined || kind === undefined) return null;
  const link = { [kind]: { service: member.target, port: SERVERS[kind].port } };
  return { link, secret: { [store.secret]: { server: member.target } } };
}

function providersFirst(all: readonly GeneratedBinding[]): GeneratedBinding[] {
  const [visited, sorted] = [new Set<string>(), [] as GeneratedBinding[]];
  function visit(target: string): void {
    const generated = all.find(({ member }) => member.target === target);
    if (generated === undefined || visited.has(target)) return;
    visited.add(target);
    for (const { service, wait = true } of Object.values(generated.bound.binding.link ?? {})) if (wait) visit(service);
    sorted.push(generated);
  }
  const isServer = ({ bound }: GeneratedBinding): boolean => bound.binding.source.server !== undefined;
  for (const { member } of [...all.filter(isServer), ...all]) visit(member.target);
  return sorted;
}
