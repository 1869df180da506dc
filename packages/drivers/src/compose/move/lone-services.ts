// A lone Dockerfile and its servers of `idunn add`, as the services of a compose file that holds no secret. Pure.
import { type ProjectContract, type ProjectServer, passwordVariableOf, serverContainer } from '@idunn/config';
import { escaped } from '../model.ts';
import { LONE_SERVICE } from '../read/config.ts';

type LoneProject = Pick<ProjectContract, 'dockerfile' | 'servers'>;
type Variables = Readonly<Record<string, string>>;

const inUrlVariableOf = ({ kind }: ProjectServer): string => `${passwordVariableOf(kind)}_IN_URL`;
const reference = (name: string): string => `\${${name}:?}`;

/** Compose cannot encode a password for a URL, so one that needs it gets a second variable. */
export function withEncodedPasswords({ servers = [] }: LoneProject, variables: Variables): Variables {
  const all = { ...variables };
  for (const server of servers) {
    const password = variables[passwordVariableOf(server.kind)] ?? '';
    if (encodeURIComponent(password) !== password) all[inUrlVariableOf(server)] = encodeURIComponent(password);
  }
  return all;
}

/** `defined` names the variables of `.env`, which keep their values. A compose file needs none of these services. */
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
