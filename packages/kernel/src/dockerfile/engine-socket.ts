import { accessSync, constants, existsSync } from 'node:fs';

const SYSTEM_SOCKETS = ['/run/podman/podman.sock', '/run/docker.sock'] as const;

/** The container engine's socket: `named` in fleet.toml, or the first of the usual ones that this user may open. */
export function engineSocket(named: string | undefined, runtimeDirectory: string | undefined): string {
  if (named !== undefined) return named;
  const own = (path: string): string[] => (runtimeDirectory === undefined ? [] : [`${runtimeDirectory}/${path}`]);
  // Rootless Docker comes last, so that installing it does not switch a fleet away from the engine that has its
  // containers.
  const usual = [...own('podman/podman.sock'), ...SYSTEM_SOCKETS, ...own('docker.sock')];
  return usual.find(mayOpen) ?? usual.find((socket) => existsSync(socket)) ?? SYSTEM_SOCKETS[0];
}

function mayOpen(socket: string): boolean {
  try {
    accessSync(socket, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
