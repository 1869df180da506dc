import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { workspaceAt } from '../../proofs/lib/real-apps/workspace.ts';
import { git } from '../../scripts/lib/ghostlight-source.mjs';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import { startPodman } from '../../tests/e2e/lib/podman.ts';
import { urlOf } from '../deploy/contestant.ts';
import type { Argv, Contestant, HandSteps } from './app.ts';

export const COMPOSE = join(import.meta.dirname, '../../node_modules/.cache/compose/bin/docker-compose');

/** The engine has no bridge, so the container listens on the machine's loopback. */
const composeFile = (port: number): string => `services:
  web:
    build: { context: ., network: host }
    network_mode: host
    command: gunicorn --bind 127.0.0.1:${port} mysite.wsgi
    volumes: ["data:/app/data"]
volumes:
  data:
`;

async function freePort(): Promise<number> {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

/** The developer's repository, and the server's checkout of it. */
async function checkOut(scope: Scope, bundle: string) {
  const home = await mkdtemp('/tmp/by-hand-');
  scope.after(() => rm(home, { recursive: true, force: true }));
  const [repository, directory] = [join(home, 'repository'), join(home, 'app')];
  git(home, 'clone', '--quiet', '--branch', 'main', bundle, repository);
  git(home, 'clone', '--quiet', repository, directory);
  return { repository, checkout: workspaceAt(directory), port: await freePort() };
}

/** Pulls, runs the steps, stops the old process and starts the new one. */
export async function enterByHand(scope: Scope, bundle: string, hand: HandSteps): Promise<Contestant> {
  const { repository, checkout, port } = await checkOut(scope, bundle);
  const variables = Object.entries(hand.environment ?? {}).map(([name, value]) => `${name}=${value}`);
  const runAll = async (steps: readonly Argv[]): Promise<void> => {
    for (const step of steps) await checkout.run('env', ...variables, ...step);
  };
  let end = async (): Promise<unknown> => null;
  const start = (): void => {
    const child = spawn('env', [...variables, ...hand.start(port)], { cwd: checkout.directory, stdio: 'ignore' });
    const ended = once(child, 'exit');
    end = () => (child.kill('SIGTERM'), ended);
  };
  scope.after(async () => void (await end()));
  const deploy = async (hasNewDependency: boolean): Promise<void> => {
    await runAll([['git', 'pull', '--quiet'], ...hand.steps(hasNewDependency)]);
    await end();
    start();
  };
  await runAll(hand.setUp ?? []);
  await deploy(true);
  return { url: urlOf(port), repository, changesInPlace: true, deploy, stop: () => end().then(() => start) };
}

/** Docker Compose on an engine of its own, of the kind that Idunn gets. */
export async function enterCompose(scope: Scope, bundle: string, registry: string): Promise<Contestant> {
  const { repository, checkout, port } = await checkOut(scope, bundle);
  const { socket } = await startPodman(scope, registry);
  await writeFile(join(checkout.directory, 'compose.yaml'), composeFile(port));
  // Podman has no BuildKit.
  const compose = (...words: readonly string[]): Promise<string> =>
    checkout.run('env', `DOCKER_HOST=unix://${socket}`, 'DOCKER_BUILDKIT=0', COMPOSE, ...words);
  const deploy = async (): Promise<void> => {
    await checkout.run('git', 'pull', '--quiet');
    await compose('build');
    await compose('run', '--rm', '--no-tty', 'web', 'python3', 'manage.py', 'migrate', '--noinput');
    await compose('up', '--detach');
  };
  await deploy();
  return { url: urlOf(port), repository, deploy, stop: () => compose('stop').then(() => () => compose('start')) };
}
