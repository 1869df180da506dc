// Generates a staging's bindings. They are like a preview's, but without the confinement, because a staging runs
// reviewed code and its build goes live. Pure.

import {
  type Binding,
  type BindingDocument,
  type BindingWebsite,
  boundWebsites,
  isStaticBinding,
  privateNetworkGrant,
  serverStoreOf,
  sharedNetworksIn,
} from '@idunn/config';
import { digestJson } from '@idunn/kernel';
import { type BindingCopy, mapValues, type PreviewOrder, pick, unlessEmpty } from '../previews/bindings.ts';
import type { PreviewMember } from '../previews/record.ts';
import type { SecretSource } from '../previews/variables.ts';
import { copiedWebsites } from '../previews/websites.ts';
import { stagingText } from './text.ts';
import { withoutProduction } from './variables.ts';

/** Grants by which a project reaches no port, data or network of production. */
const HARMLESS_GRANTS = [
  /^(?:root$|(?:cap|build|remote-context|security-opt|logging|key|private-network):)/,
  /^host-path:\/etc\/(?:localtime|timezone)\b/,
];
const isHarmless = (grant: string): boolean => HARMLESS_GRANTS.some((pattern) => pattern.test(grant));

export interface StagingPlace {
  /** An agent, or `undefined` for the daemon's own machine. */
  readonly node: string | undefined;
  /** Whether the daemon can give a server a user of its own. */
  readonly isRoot: boolean;
  /** The keys of the app's binding that give the order and the guard. */
  readonly ladderKeys?: object;
}

type Production = Omit<PreviewOrder, 'settings' | 'source' | 'route' | 'websites' | 'variant'>;

export const withheldGrants = ({ compose, workload }: Binding): readonly string[] => [
  ...(compose?.grants.filter((grant) => !isHarmless(grant)) ?? []),
  ...workload.mount.map(({ source }) => source),
  ...workload.devices,
  ...(workload.grants ?? []),
];

/** Empty for a recipe, whose staging asks for its network before it starts. */
export const networkNote = ({ compose }: Binding, staging: string): string =>
  compose ? `Its containers reach no other machine until you run idunn up ${staging} --accept network.` : '';

/** `ports` has a free port for each further website, by its name. */
export function stagingOrder(
  production: Production,
  place: StagingPlace,
  ports: ReadonlyMap<string, number> = new Map(),
): PreviewOrder {
  const { binding } = production.app;
  const { target, route } = binding;
  function listenOf(website: BindingWebsite | undefined): object {
    // If production is reached by a domain, staging listens on loopback, so that its port is not open to everybody.
    const isPrivate = website === undefined || website.names.length > 0 || website.tls !== undefined;
    const port = website?.key ? ports.get(website.key) : production.members[0]?.port;
    return { listen: { host: isPrivate ? '127.0.0.1' : website.listen.host, port } };
  }
  return {
    ...production,
    settings: { environment: {}, workers: true },
    source: {},
    route: { ...listenOf(boundWebsites(binding)[0]), password: route?.password, login: route?.login },
    websites: copiedWebsites(binding, listenOf),
    variant: {
      textOf: (table) => stagingText(target, table),
      adapt: (copy, member, from) => adapted(copy, member, from, { ...place, app: target }),
    },
  };
}

function adapted(
  copy: BindingCopy,
  member: PreviewMember,
  from: BindingDocument,
  { node, isRoot, ladderKeys, app }: StagingPlace & { readonly app: string },
): BindingCopy {
  const [{ binding }, written] = [from, from.document.value];
  /** Takes a table of the preview's binding, and adds `more` and the named keys of production's table. */
  const extended = (name: string, keys: string, more: object = {}): unknown =>
    copy.table[name] && unlessEmpty({ ...Object(copy.table[name]), ...pick(written[name], keys), ...more });
  const { runner, secrets } = buildOf(from);
  const { environment, missing } = withoutProduction(Object(copy.table['environment']), {
    links: Object.keys(Object(copy.table['link'])),
    hasContainers: binding.compose !== undefined,
    roots: binding.state && { from: binding.state.root, to: member.root },
  });
  const hasUser = member.from === null ? isRoot : binding.workload.user !== undefined;
  const ofProcess = {
    ...pick(written, 'process'),
    // Only production's updates wait for a look. People look at the staging itself.
    rehearsal: unlessEmpty({ ...Object(written['rehearsal']), look: undefined }),
    workload: extended('workload', 'driver relax', {
      user: hasUser ? member.user : undefined,
      workers: binding.workload.workers,
      single_process: binding.workload.single_process || undefined,
    }),
    state: extended('state', 'backup_on_deploy', {
      id: serverStoreOf(binding.state) && `staging-${digestJson(member.target).slice(-8)}`,
    }),
    environment: unlessEmpty(environment),
  };
  const table = {
    ...copy.table,
    ...pick(written, 'prebuilt'),
    preview_of: undefined,
    staging_of: member.from ?? app,
    ...(member.from === app && ladderKeys),
    node,
    source: extended('source', 'push push_max_bytes poll deploy_on_push watch_paths'),
    runner,
    compose: extended('compose', 'jobs', {
      grants: binding.compose && [
        ...binding.compose.grants.filter(isHarmless),
        // The file may call such a network external, and would not start without one.
        ...sharedNetworksIn(binding.compose.grants).map(privateNetworkGrant),
      ],
    }),
    route: extended('route', '', { internal: undefined }),
    ...(!isStaticBinding(binding) && ofProcess),
  };
  return { ...copy, table, secrets: { ...copy.secrets, ...secrets }, missing: [...copy.missing, ...missing] };
}

/**
 * The build settings of a staging. Its build goes live in production, so its build steps get the same variables and
 * secrets as production's. The running app does not see them.
 */
function buildOf({ binding, document }: BindingDocument) {
  const secrets: Record<string, SecretSource> = {};
  const runner = mapValues(binding.runner, ({ environment }, name) => ({
    ...Object(document.value['runner'])[name],
    environment: mapValues(environment, (value) => {
      if (typeof value === 'string') return value;
      const secret = `access.${value.secret}`.slice(0, 100);
      secrets[secret] = { kind: 'access', secret: value.secret };
      return { secret };
    }),
  }));
  return { runner: unlessEmpty(runner), secrets };
}
