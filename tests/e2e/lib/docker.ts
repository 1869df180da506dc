import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import type { Scope } from './fleet.ts';
import { until } from './until.ts';

/** Why Docker cannot be started here; `false` when it can. */
export const NO_DOCKER: string | false =
  process.geteuid?.() === 0 ? !existsSync('/usr/sbin/dockerd') && 'Docker is not installed' : 'Docker needs root';

/**
 * Starts a Docker with its own files, mounts and network, so it reaches no registry. With `remap`, it maps every
 * container's root to that id. It ends with the scope.
 */
export async function startDocker(scope: Pick<Scope, 'after'>, remap?: number): Promise<{ readonly socket: string }> {
  const home = await mkdtemp('/tmp/idoc-');
  await chmod(home, 0o711);
  const socket = join(home, 'api.sock');
  const settings = {
    hosts: [`unix://${socket}`],
    'data-root': join(home, 'data'),
    'exec-root': join(home, 'run'),
    pidfile: join(home, 'pid'),
    'deprecated-key-path': join(home, 'key.json'),
    iptables: false,
    'default-ulimits': { nofile: { Name: 'nofile', Soft: 4_096, Hard: 4_096 } },
    ...(remap !== undefined && { 'userns-remap': 'nobody:nogroup' }),
  };
  await writeFile(join(home, 'daemon.json'), JSON.stringify(settings));
  await writeFile(join(home, 'ids'), `nobody:${remap}:65536\nnogroup:${remap}:65536\n`);
  const ids = 'mount --bind ids /etc/subuid; mount --bind ids /etc/subgid';
  const script = `${ids}; exec dockerd --config-file "$PWD/daemon.json"`;
  const daemon = spawn('unshare', ['--net', '--mount', '--propagation=slave', 'sh', '-c', script], {
    env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' },
    cwd: home,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  daemon.stderr.on('data', (chunk: Buffer) => void (log += chunk.toString()));
  const ended = once(daemon, 'exit');
  scope.after(async () => {
    daemon.kill('SIGTERM');
    await ended;
    await rm(home, { recursive: true, force: true, maxRetries: 5 });
  });
  await until(
    () => log.includes('API listen on') || daemon.exitCode !== null,
    (isSettled) => isSettled,
  );
  if (daemon.exitCode !== null) throw new Error(`dockerd ended with ${daemon.exitCode}: ${log}`);
  return { socket };
}

/** Deletes the stopped containers, the build cache and every unused image, in Docker or Podman. */
export async function pruneImages(socketPath: string): Promise<void> {
  const all = new URLSearchParams({ filters: JSON.stringify({ dangling: ['false'] }) }).toString();
  const ofDocker = ['containers/prune', 'build/prune?all=true', `images/prune?${all}`].map(
    (route) => `/v1.41/${route}`,
  );
  // Each engine ignores the other's routes.
  for (const path of [...ofDocker, '/v4.0.0/libpod/images/prune?all=true']) {
    const [answer] = await once(request({ socketPath, path, method: 'POST', agent: false }).end(), 'response');
    await (answer as IncomingMessage).toArray();
  }
}
