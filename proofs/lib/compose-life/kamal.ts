// kamal-proxy in front of a project's image and database, deployed with the commands that Kamal runs on a server.
import { execFile, spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { docker } from '../../../tests/e2e/lib/compose-host.ts';
import type { Project } from '../../../tests/e2e/lib/compose-project.ts';
import type { Fleet, Scope } from '../../../tests/e2e/lib/fleet.ts';
import { until } from '../../../tests/e2e/lib/until.ts';

/** The tests' Docker host has a network namespace of its own, so these are free. */
const PORTS = { http: 8110, https: 8113 } as const;

export interface KamalProxy {
  readonly port: number;
  /** Starts a container of the image, moves the traffic to it, and returns once the old container is gone. */
  deploy(image: string): Promise<void>;
}

interface App {
  /** The Docker network of its database. */
  readonly network: string;
  readonly containerPort: number;
  /** For `kamal-proxy deploy`. */
  readonly options?: readonly string[];
}

export async function startKamalProxy(scope: Scope, fleet: Fleet, app: App): Promise<KamalProxy> {
  const home = join(fleet.work, 'kamal');
  await mkdir(home);
  const env = { PATH: process.env['PATH'], HOME: home, XDG_RUNTIME_DIR: home };
  const ports = [`--http-port=${PORTS.http}`, `--https-port=${PORTS.https}`];
  const proxy = spawn('kamal-proxy', ['run', ...ports], { env, stdio: 'ignore' });
  scope.after(async () => void proxy.kill());
  await until(() => existsSync(join(home, 'kamal-proxy.sock')), Boolean);
  // The container goes with the fleet, and is no part of the project whose label its image has.
  const labels = [`--label=idunn.compose.fleet=${fleet.id}`, '--label=com.docker.compose.project=kamal'];
  let old: string | undefined;
  async function deploy(image: string): Promise<void> {
    const id = await docker('run', '--detach', `--network=${app.network}`, ...labels, image);
    const host = await docker('inspect', '--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', id);
    const words = ['deploy', 'web', `--target=${host}:${app.containerPort}`, ...(app.options ?? [])];
    await promisify(execFile)('kamal-proxy', words, { env });
    if (old !== undefined) await docker('stop', old);
    old = id;
  }
  return { port: PORTS.http, deploy };
}

export interface Kamal {
  readonly port: number;
  /** Deploys the image that the project's `web` runs now, and returns once the old container is gone. */
  deploy(): Promise<void>;
}

/** `null` if kamal-proxy is not on the PATH. */
export async function startKamal(scope: Scope, project: Project, containerPort: number): Promise<Kamal | null> {
  if (spawnSync('kamal-proxy', ['-h']).error !== undefined) return null;
  const network = `idunn_${project.fleet.id}_${project.name}_default`;
  const proxy = await startKamalProxy(scope, project.fleet, { network, containerPort });
  async function deploy(): Promise<void> {
    const web = (await project.containers())['web'];
    await proxy.deploy(await docker('inspect', '--format={{.Image}}', web?.id ?? ''));
  }
  await deploy();
  return { port: proxy.port, deploy };
}
