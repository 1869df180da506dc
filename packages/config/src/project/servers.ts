// The database containers of a Compose project. `idunn add` gives one to a lone Dockerfile, and prints it for the user
// of a compose file.
import { SERVERS, type ServerKind, type ServerProduct } from '@idunn/kernel';
import type { ProjectFiles } from '../model/plan.ts';
import { APP } from '../servers/container.ts';
import { CLIENT_SCRIPTS, IMAGE_SETTINGS } from '../servers/kinds.ts';

export type ProjectServer = NonNullable<ProjectFiles['servers']>[number];

export interface ServerContainer {
  readonly service: {
    readonly image: string;
    readonly restart: string;
    readonly command?: readonly string[];
    readonly environment: Readonly<Record<string, string>>;
    readonly healthcheck: { readonly test: readonly string[]; readonly start_period: string };
  };
  readonly volume: { readonly source: string; readonly target: string };
  /** The app's variables that lead to the server. */
  readonly variables: Readonly<Record<string, string>>;
}

/** The project's variable that holds a server's password. */
export const passwordVariableOf = (kind: ServerProduct): string => `${kind.toUpperCase()}_PASSWORD`;

/**
 * Describes a server's container, which is named after its kind. Both forms of the password are given as they must
 * stand in a compose file.
 */
export function serverContainer(server: ProjectServer, password: string, inUrl: string): ServerContainer {
  const { kind, version, variables } = server;
  const { store, port, scheme, image, dataPath } = SERVERS[kind];
  const { dataFolder = '', check, ...settings } = IMAGE_SETTINGS[kind](password, version);
  const [user, database] = store === null ? ['default', '0'] : [APP, APP];
  const url = `${scheme}://${store === null ? '' : user}:${inUrl}@${kind}:${port}/${database}`;
  const login = { url, host: kind, port: String(port), user, password, database };
  return {
    service: {
      image: `${image}:${version}`,
      restart: 'unless-stopped',
      ...settings,
      healthcheck: { test: ['CMD-SHELL', check], start_period: '5m0s' },
    },
    volume: { source: `${kind}-data`, target: dataPath + dataFolder },
    variables: Object.fromEntries(Object.entries(variables).map(([name, part]) => [name, login[part]])),
  };
}

/** The command that runs a database's client or dump program in its container, with the container's own login. */
export const clientCommand = (
  kind: ServerKind,
  mode: 'read' | 'write' | 'dump',
  args: readonly string[],
): readonly string[] => ['sh', '-ec', CLIENT_SCRIPTS[kind], 'sh', mode, ...args];
