import { type ProjectServer, passwordVariableOf, serverContainer } from '@idunn/config';
import { type ComposeModel, unescaped } from '../model.ts';

/** Adds a server of `idunn add` to a lone Dockerfile's model. A variable that the operator has set keeps its value. */
export function withServerContainer(model: ComposeModel, name: string, server: ProjectServer): ComposeModel {
  const app = model.services[name] ?? {};
  const password = app.environment?.[passwordVariableOf(server.kind)] ?? '';
  const { service, volume, variables } = serverContainer(server, password, encodeURIComponent(unescaped(password)));
  return {
    ...model,
    services: {
      ...model.services,
      [name]: {
        ...app,
        environment: { ...variables, ...app.environment },
        depends_on: { ...app.depends_on, [server.kind]: { condition: 'service_healthy', required: true } },
      },
      [server.kind]: { ...service, networks: { default: null }, volumes: [{ type: 'volume', ...volume, volume: {} }] },
    },
    volumes: { ...model.volumes, [volume.source]: { name: `${model.name}_${volume.source}` } },
  };
}
