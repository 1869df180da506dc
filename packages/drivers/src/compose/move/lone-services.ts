// Generates secret-free Compose services for a project with only a Dockerfile and servers from `idunn add`. Pure.
import { type ProjectContract, type ProjectServer, passwordVariableOf, serverContainer } from '@idunn/config';
import { escaped } from '../model.ts';
import { LONE_SERVICE } from '../read/config.ts';

type LoneProject = Pick<ProjectContract, 'dockerfile' | 'servers'>;
type Variables = Readonly<Record<string, string>>;

const inUrlVariableOf = ({ kind }: ProjectServer): string => `${passwordVariableOf(kind)}_IN_URL`;
const reference = (name: string): string => `\${${name}:?}`;

/** Adds a URL-encoded second variable for each password that needs one, because Compose cannot encode values. */
export function withEncodedPasswords({ servers = [] }: LoneProject, variables: Variables): Variables {
  const all = { ...variables };
  for (const server of servers) {
    const password = variables[passwordVariableOf(server.kind)] ?? '';
    if (encodeURIComponent(password) !== password) all[inUrlVariableOf(server)] = encodeURIComponent(password);
  }
  return all;
}

/**
 * Returns the generated services, or none if the project has its own compose file. `defined` names the variables of
 * `.env`, which are not overridden.
 */
export function loneServices(
  { dockerfile, servers = [] }: LoneProject,
  defined: readonly string[],
): Readonly<Record<string, object>> {
  if (dockerfile === undefined) return {};
  const containers = servers.map((server) => {
    const password = passwordVariableOf(server.kind);
    const inUrl = defined.includes(inUrlVariableOf(server)) ? inUrlVariableOf(server) : password;
    return { kind: server.kind, ...serverContainer(server, reference(password), reference(inUrl)) };
  });
  const logins = containers.flatMap(({ variables }) => Object.entries(variables));
  return {
    ...Object.fromEntries(containers.map(({ kind, service }) => [kind, service])),
    [LONE_SERVICE]: {
      build: { context: '.', dockerfile: escaped(dockerfile) },
      env_file: ['../.env'],
      environment: Object.fromEntries(logins.filter(([name]) => !defined.includes(name))),
      depends_on: Object.fromEntries(servers.map(({ kind }) => [kind, { condition: 'service_healthy' }])),
      restart: 'unless-stopped',
    },
  };
}
