// kamal-proxy in front of a project's image and database, deployed with the commands that Kamal runs on a server.
import { execFile, spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import type { Project } from '../../../tests/e2e/lib/compose-project.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { until } from '../../../tests/e2e/lib/until.ts';

/** The tests' Docker host has a network namespace of its own, so these are free. */
const PORTS = { http: 8110, https: 8113 } as const;

export interface Kamal {
  readonly port: number;
  /** Deploys the image that the project's `web` runs now, and returns once the old container is gone. */
  deploy(): Promise<void>;
}

/** `null` if kamal-proxy is not on the PATH. */
export async function startKamal(scope: Scope, project: Project, containerPort: number): Promise<Kamal | null> {
  if (spawnSync('kamal-proxy', ['-h']).error !== undefined) return null;
  const home = join(project.fleet.work, 'kamal');
  await mkdir(home);
  const env = { PATH: process.env['PATH'], HOME: home, XDG_RUNTIME_DIR: home };
  const ports = [`--http-port=${PORTS.http}`, `--https-port=${PORTS.https}`];
  const proxy = spawn('kamal-proxy', ['run', ...ports], { env, stdio: 'ignore' });
  scope.after(async () => void proxy.kill());
  await until(() => existsSync(join(home, 'kamal-proxy.sock')), Boolean);
  // The container goes with the fleet, and is no part of the project whose label its image has.
  const labels = [`--label=idunn.compose.fleet=${project.fleet.id}`, '--label=com.docker.compose.project=kamal'];
  const network = `--network=idunn_${project.fleet.id}_${project.name}_default`;
  let old: string | undefined;
  async function deploy(): Promise<void> {
    const image = await docker('inspect', '--format={{.Image}}', (await project.containers())['web']?.id ?? '');
    const id = await docker('run', '--detach', network, ...labels, image);
    const host = await docker('inspect', '--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', id);
    await promisify(execFile)('kamal-proxy', ['deploy', 'web', `--target=${host}:${containerPort}`], { env });
    if (old !== undefined) await docker('stop', old);
    old = id;
  }
  await deploy();
  return { port: PORTS.http, deploy };
}
