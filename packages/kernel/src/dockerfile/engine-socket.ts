import { existsSync } from 'node:fs';

/** The container engine's socket: `named` in fleet.toml, or the first of the usual places that exists. */
export function engineSocket(named: string | undefined, runtimeDirectory: string | undefined): string {
  const own = runtimeDirectory === undefined ? [] : [`${runtimeDirectory}/podman/podman.sock`];
  const usual = [...own, '/run/podman/podman.sock', '/run/docker.sock'];
  return named ?? usual.find((socket) => existsSync(socket)) ?? '/run/podman/podman.sock';
}
