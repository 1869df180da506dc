// The files of a generated project at one moment of its life. Pure.
import { type Arrangement, type Place, type Project, type Service, sourcesOf } from './project.ts';

/** What the two copies of a project cannot share on one machine. */
export interface Site {
  readonly name: string;
  readonly directory: string;
  /** The parent of its folders on the host. */
  readonly hostDirectory: string;
  readonly firstPort: number;
}

/** What the operator has changed so far. */
export interface Version {
  readonly releases: Readonly<Partial<Record<Service['name'], number>>>;
  readonly dotEnv: number;
  readonly settings: number;
  /** A line in `.env` under plain Compose, and `idunn env set` under Idunn. */
  readonly password: string | null;
  readonly deletes: string | null;
}

export type ProjectFile = { readonly isIgnored?: boolean } & ({ readonly text: string } | { readonly link: string });

export const FIRST_VERSION: Version = { releases: {}, dotEnv: 1, settings: 1, password: null, deletes: null };
export const SETTINGS_FILE = '/conf/app.yml';
export const PASSWORD_VARIABLE = 'APP_SMTP_PASSWORD';
export const OVERRIDE_FILE = 'compose.override.yaml';

const PORTS = { web: 80, mail: 25, worker: 0 };
const json = JSON.stringify;

export const portOf = ({ firstPort }: Site, { name }: Service): number => firstPort + (name === 'web' ? 0 : 1);
export const hostPathOf = ({ hostDirectory }: Site, source: string): string => `${hostDirectory}/${source}`;
export const externalNameOf = ({ name }: Site, source: string): string => `${name}-${source}`;

function mountOf(site: Site, { storage, source, path }: Place): readonly string[] {
  if (storage === 'own') return [];
  if (storage === 'anonymous') return [path];
  const from = storage === 'relative' ? `./data/${source}` : storage === 'host' ? hostPathOf(site, source) : source;
  return [`${from}:${path}`];
}

function commandOf({ name }: Service, { deletes }: Version): readonly string[] {
  if (name === 'worker') return ['sleep', 'infinity'];
  // It tells each client which peers it sees.
  if (name === 'mail') return ['nc', '-ll', '-p', '25', '-e', 'netstat', '-tn'];
  const harm = deletes === null ? '' : `rm -rf ${deletes}; `;
  return ['sh', '-c', `${harm}echo hello > /tmp/index.html; exec httpd -f -h /tmp`];
}

function definitionOf(project: Project, version: Version, site: Site, service: Service): object {
  const { name, replicas, places, address } = service;
  const settings = project.mountsSettingsFolder ? './conf:/conf:ro' : `./conf/app.yml:${SETTINGS_FILE}:ro`;
  const interpolated = ['APP_MODE', PASSWORD_VARIABLE].map((variable) => `${variable}=\${${variable}:-unset}`);
  return {
    command: commandOf(service, version),
    environment: [`APP_RELEASE=${version.releases[name] ?? 0}`, ...(project.usesEnvFile ? [] : interpolated)],
    ...(project.usesEnvFile && { env_file: '.env' }),
    volumes: [settings, ...places.flatMap((place) => mountOf(site, place))],
    ...(address && { ports: [`${address === '0.0.0.0' ? '' : `${address}:`}${portOf(site, service)}:${PORTS[name]}`] }),
    ...(replicas > 1 && { deploy: { replicas } }),
  };
}

function volumesOf(project: Project, site: Site): object {
  const bound = (source: string) => ({ driver_opts: { type: 'none', o: 'bind', device: hostPathOf(site, source) } });
  return Object.fromEntries([
    ...sourcesOf(project, 'named').map((source) => [source, {}]),
    ...sourcesOf(project, 'external').map((source) => [source, { external: true, name: externalNameOf(site, source) }]),
    ...sourcesOf(project, 'bound-volume').map((source) => [source, bound(source)]),
  ]);
}

const entriesOf = (table: object): string[] => Object.entries(table).map(([key, value]) => `${key}: ${json(value)}`);

function composeFiles(project: Project, version: Version, site: Site): Record<string, string> {
  const { layout, services, restart } = project;
  const base = { image: 'busybox', init: true, restart, stop_grace_period: '1s' };
  const hasAnchors = layout === 'anchors' || layout === 'many-anchors';
  const inherited = layout === 'extends' ? { extends: { file: 'base.yaml', service: 'base' } } : base;
  const linesOf = (service: Service): string[] => [
    `  ${service.name}:`,
    ...[
      ...(hasAnchors ? ['<<: *base'] : entriesOf(inherited)),
      ...entriesOf(definitionOf(project, version, site, service)),
    ].map((line) => `    ${line}`),
  ];
  const body = ['services:', ...services.flatMap(linesOf)];
  const volumes = `volumes: ${json(volumesOf(project, site))}`;
  const anchor = `x-base: &base ${json(base)}`;

  // As in large projects, many services share defaults that hold further anchors. Their profile is off.
  const labels = ['a', 'b', 'c', 'd', 'e', 'f'].map((key) => `${key}: *team`).join(', ');
  const nested = ['x-team: &team shop', `x-extra: &extra { <<: *base, profiles: [extra], labels: { ${labels} } }`];
  const extras = Array.from({ length: 20 }, (_, number) => `  extra${number}: { <<: *extra }`);

  const files: Record<string, readonly string[]> = {
    flat: { 'compose.yaml': [...body, volumes] },
    anchors: { 'compose.yaml': [anchor, ...body, volumes] },
    'many-anchors': { 'compose.yaml': [anchor, ...nested, ...body, ...extras, volumes] },
    extends: { 'compose.yaml': [...body, volumes], 'base.yaml': [`services: ${json({ base })}`] },
    include: {
      'compose.yaml': ['include: [others.yaml]', 'services:', ...linesOf(services[0])],
      'others.yaml': [services.length > 1 ? 'services:' : '', ...services.slice(1).flatMap(linesOf), volumes],
    },
  }[layout];
  return Object.fromEntries(Object.entries(files).map(([path, lines]) => [path, `${lines.join('\n')}\n`]));
}

function arranged(path: string, text: string, arrangement: Arrangement): Record<string, ProjectFile> {
  if (arrangement === 'ignored' || arrangement === 'tracked')
    return { [path]: { text, isIgnored: arrangement === 'ignored' } };
  const isLinkIgnored = arrangement === 'ignored-link';
  return {
    [`${path}.production`]: { text, isIgnored: !isLinkIgnored },
    [path]: { link: `${path.replace(/.*\//, '')}.production`, isIgnored: isLinkIgnored },
  };
}

export function filesOf(project: Project, version: Version, site: Site): Readonly<Record<string, ProjectFile>> {
  const password = version.password === null ? '' : `${PASSWORD_VARIABLE}=${version.password}\n`;
  const override = 'services: { web: { environment: [APP_OVERRIDE=yes] } }\n';
  const files: Record<string, ProjectFile> = {
    ...Object.fromEntries(Object.entries(composeFiles(project, version, site)).map(([path, text]) => [path, { text }])),
    ...arranged('.env', `APP_MODE=mode${version.dotEnv}\n${password}`, project.dotEnv),
    ...arranged('conf/app.yml', `edition: ${version.settings}\n`, project.settings),
    'conf/app.example.yml': { text: 'edition: 0\n' },
    ...(project.hasOverride && { [OVERRIDE_FILE]: { text: override, isIgnored: true } }),
  };
  const ignored = ['data', ...Object.keys(files).filter((path) => files[path]?.isIgnored)];
  return { ...files, '.gitignore': { text: ignored.map((path) => `/${path}\n`).join('') } };
}
