import { posix } from 'node:path';
import { keyOf, quoted } from '@idunn/config/toml';
import { MARKS } from '@idunn/kernel/messages';
import { imageRunnerText } from '../dockerfile/write.ts';
import type { Facts } from '../facts.ts';
import { type AnyProposal, type Proposal, protocolOf } from '../model.ts';
import { searchPath } from '../search-path.ts';
import { programsOf, startedPrograms, toolOf } from '../versions/tools.ts';
import { RECIPE } from './recipe.ts';
import { comment, guessLine, lines, listOf, paragraphs, setting } from './toml.ts';

/** What the machine and the fleet add to a proposal. */
export interface BindingResources {
  /** The absolute path of the state directory. */
  readonly stateRoot: string;
  readonly port: number;
  /** The cluster that the target runs in, and the host names of its Ingress. */
  readonly cluster?: { readonly node: string; readonly replicas: number; readonly names: readonly string[] };
  /** Path prefixes by which the route shares its port. */
  readonly prefix?: readonly string[];
  readonly stripPrefix?: boolean;
  /** Public host names, which get certificates through ACME. */
  readonly domain?: readonly string[];
  /** Under a root daemon: the user that the program runs as, and the alternate user. */
  readonly users?: readonly string[];
  /** Commits are pushed from a clone, and there is no origin. */
  readonly push?: boolean;
  /** The lines of `[source]` that open a private origin. */
  readonly access?: readonly string[];
  /** The route's address, if not loopback. */
  readonly host?: string;
  /** The program ran without the router before, so a local proxy must still be able to pass on the client's address. */
  readonly trustsLoopback?: boolean;
}

/** Renders the binding of a proposal. Also returns the required programs that were not found. */
export function bindingText(
  proposal: AnyProposal,
  facts: Facts,
  place: BindingResources,
): { readonly text: string; readonly missing: readonly string[] } {
  const { target, steps, registries = [] } = proposal;
  const service = proposal.kind === 'static' ? null : proposal;
  const { stores = [], variables = [], open = [], capabilities = [] }: Partial<Proposal> = service ?? {};
  const isStream = service ? protocolOf(service.health) === 'tcp' : false;
  const { cluster } = place;
  const missing = new Set<string>();
  const locate = (name: string): string => {
    const location = facts.programs[name] ?? null;
    if (location === null) missing.add(name);
    return location ?? `/usr/bin/${name}`;
  };
  const tools = Object.keys(proposal.tools ?? {});
  const comesFromMachine = (name: string): boolean => !tools.includes(toolOf(name) ?? '');
  const programs = [...new Set(steps.map(({ argv }) => argv[0]))]
    .filter(comesFromMachine)
    .map((name) => [name, locate(name)] as const);
  const interpreters = [
    ...new Set(
      startedPrograms(proposal).flatMap((program) =>
        [program.becomes?.interpreter ?? [], program.interpreter ?? []].flat(),
      ),
    ),
  ];
  const path = searchPath(facts, [...interpreters, 'node', ...programsOf(proposal)].filter(comesFromMachine));
  const environment = [['PATH', path] as const, ...facts.network, ...Object.entries(proposal.buildVariables ?? {})];

  const text = paragraphs([
    comment(
      `What ${target} may use on this machine: its source, its programs, its state, its ports.\n` +
        `${MARKS.generated} idunn init; all fields: docs/reference/binding.md. ` +
        'Read again by every idunn plan and idunn up.',
    ),
    lines(
      'schema = "idunn.binding/v1"',
      setting('target', target),
      setting('node', cluster?.node),
      cluster?.replicas !== 1 && setting('replicas', cluster?.replicas),
      setting('tools', tools, 'Idunn installs these, in the versions that the recipe names.'),
      capabilities.length > 0 && `capabilities = ${listOf(capabilities.map(({ name }) => name))}`,
    ),
    lines(
      ...(place.push === true ? pushedSource(target) : originSource(target, facts)),
      ...(place.access ?? []),
      setting('minimum_revision', facts.commit, 'Only this commit and what descends from it is ever deployed.'),
      setting('recipe', posix.join(facts.prefix, RECIPE)),
    ),
    steps.length === 0
      ? null
      : lines(
          '# The only programs that steps may start. Steps never run as root. With "auto", they run in a sandbox.',
          '# With "host-native", they see the machine’s files and ports.',
          registries.length > 0 &&
            `# They download from ${registries.join(', ')}. To allow only that, see docs/guides/builds.md.`,
          '[runner.build]',
          'kind = "auto"',
          setting('allowed_programs', Object.fromEntries(programs)),
          setting('environment', Object.fromEntries(environment)),
        ),
    service?.image === undefined ? null : imageRunnerText(service.image, facts),
    ...interpreters
      .filter(comesFromMachine)
      .map((name) =>
        [
          '# The file that runs the program. The release records its hash, so deploy again after you upgrade it.',
          `[interpreter.${keyOf(name)}]`,
          `path = ${quoted(locate(name))}`,
        ].join('\n'),
      ),
    stores.length === 0 && service?.postgres === undefined
      ? null
      : stateText(place.stateRoot, postgresText(service) ?? migrationsText(proposal)),
    ...environmentText(variables, open),
    service === null ? SITE_WORKLOAD : workloadText(service, place),
    service === null || cluster !== undefined ? null : rehearsalText(service.health.kind === 'http'),
    interpreters.includes('java') ? SLOW_START : null,
    service === null ? null : '# Private ports come from [ports] of fleet.toml.\n[endpoint]',
    ...routeText(place, isStream),
  ]);
  return { text, missing: [...missing] };
}

export const environmentText = (
  variables: Proposal['variables'],
  open: Proposal['open'],
): readonly (string | null)[] => [
  variables.length + open.length === 0
    ? null
    : lines(
        '[environment]',
        ...variables.flatMap(({ name, value, why, isSecret, isGuess }) => [
          ...(isGuess === true ? guessLine(why) : [comment(why)]),
          setting(name, isSecret === true ? { secret: name } : value),
        ]),
        open.length > 0 &&
          '# The program may read these too. Set one with idunn env set, and a password or key with --secret.',
        ...open.map(({ name, where: read }) => comment(`${name} = ""  (${read})`)),
      ),
  ...variables
    .filter(({ isGenerated }) => isGenerated === true)
    .map(({ name }) => `${GENERATED}\n[secret.${keyOf(name)}]\nstored = true\ngenerate = true`),
];

export function routeText(place: BindingResources, isStream: boolean): readonly (string | null)[] {
  const { domain: domains = [], cluster } = place;
  return [
    lines(
      '# The stable address that clients connect to.',
      '[route]',
      isStream && 'protocol = "tcp"',
      `listen = { host = "${domains.length === 0 ? (place.host ?? '127.0.0.1') : '0.0.0.0'}", port = ${place.port} }`,
      setting('names', domains.length > 0 ? domains : cluster?.names),
      domains.length > 0 && 'redirect = { host = "0.0.0.0", port = 80 }',
      setting('prefixes', place.prefix),
      place.stripPrefix && 'strip_prefix = true',
      !isStream && !cluster && 'compress = true',
      !isStream && '# Behind a proxy of your own, name its address here: its X-Forwarded-* headers are then trusted.',
      !isStream && `trusted_proxies = ${listOf(place.trustsLoopback === true ? ['127.0.0.1', '::1'] : [])}`,
    ),
    domains.length === 0
      ? null
      : '# Each name gets a certificate from the authority under [acme] of fleet.toml.\n[route.tls]\nacme = true',
  ];
}

export const stateText = (root: string, more = ''): string =>
  `# The data directory. Deployments keep it, and Idunn backs it up each day.\n[state]\nroot = ${quoted(root)}${more}`;

/** The default schedule in words. It runs at the same time as `[offsite]`, so that one backup serves both. */
export const DAILY_BACKUPS = 'every day at 03:00 UTC, keeping the last 7';

export const ROLL_BACK =
  '# Go back by itself if errors clearly rise just after a deployment.\n[watch]\nroll_back = true';

const GENERATED = '# The first plan stores a random value, unless idunn secret set stored one before.';

export const rehearsalText = (hasWebsite: boolean): string =>
  [
    '# A new version first runs on a copy. What it does worse there than the live version stops the deployment.',
    '[rehearsal]',
    'compare = "stop"',
    ...(hasWebsite ? ['replay = "stop"', 'logged_in = true'] : []),
  ].join('\n');

const SLOW_START = [
  '# On a small or busy machine, Java can take longer to start than the defaults allow.',
  '[deadlines]',
  'warming_ms = 180_000',
  'ready_ms = 180_000',
].join('\n');

const SITE_WORKLOAD = [
  '# Idunn serves the files behind [route]. For a web server of your own, see docs/guides/static.md.',
  '[workload]',
  'driver = "static-release"',
].join('\n');

/** The secret that holds Idunn's own URL of the database server. */
export const SERVER_SECRET = 'postgres';

function postgresText(service: Proposal | null): string | null {
  if (service?.postgres === undefined) return null;
  return [
    '',
    `${MARKS.ownUrl} of the server, which no program sees. idunn postgres setup ${service.target} stores it.`,
    `postgres = { secret = ${quoted(SERVER_SECRET)} }`,
    '# A migration runs first on a copy, and then after a backup: docs/guides/postgres.md.',
    'transition = "migrate"',
    ...(service.postgres.overlap
      ? [
          '# The old build serves on while the new one starts, unless the migration would break it. Both then write for',
          '# a moment. Remove this line if the program must run alone; requests then wait during each deployment.',
          'overlap = true',
        ]
      : []),
  ].join('\n');
}

function migrationsText(proposal: AnyProposal): string {
  if (proposal.kind === 'static' || (proposal.migrations ?? proposal.releaseCommand) === undefined) return '';
  const line = proposal.migrations === 'own' ? 'backup_on_deploy = true' : 'transition = "migrate"';
  const comment = '# A new release starts after a backup, which comes back if it fails: docs/guides/migrations.md.';
  return ['', comment, line].join('\n');
}

function workloadText(
  { singleProcess, image }: Proposal,
  { users: [user, alternate] = [] }: BindingResources,
): string | null {
  const settings = lines(
    image && 'driver = "container"',
    image?.needsRoot && 'container_root = "mapped"',
    setting('user', user, 'Whom the program runs as: docs/guides/isolation.md.'),
    !image?.needsRoot && setting('alternate_user', alternate),
    singleProcess &&
      lines(
        '# Declares that the program never starts another process. This replaces a control group, which this',
        '# machine does not let Idunn create. Remove it if it is not true.',
        'single_process = true',
      ),
  );
  return settings === '' ? null : lines('[workload]', settings);
}

const pushedSource = (target: string): readonly string[] => [
  `# There is no origin: idunn up ${target} --from . pushes the commit of a clone.`,
  '[source]',
  'push = true',
];

const originSource = (target: string, { repository, remote, ref }: Facts): readonly string[] => [
  '# Where commits come from. Read only, never checked out.',
  '[source]',
  `origin = ${quoted(repository)}`,
  ...(remote === null ? [] : remoteHint(target, remote)),
  '# The newest commit of this ref is what idunn up deploys.',
  `ref = ${quoted(ref)}`,
];

const remoteHint = (target: string, remote: string): readonly string[] => [
  '# To deploy from the Git server, write in its place:',
  `#   origin = ${JSON.stringify(remote)}`,
  ...(remote.startsWith('https://')
    ? [`#   token = { secret = "git-token" }  # if it is private; idunn secret set ${target} git-token stores one`]
    : [
        `#   deploy_key = { secret = "deploy-key" }  # idunn secret keygen ${target} makes it`,
        `#   host_keys = []  # idunn plan ${target} shows the key of the server`,
      ]),
];
