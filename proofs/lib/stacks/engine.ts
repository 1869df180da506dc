import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { startDocker } from '../../../tests/e2e/lib/docker.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { startPodman } from '../../../tests/e2e/lib/podman.ts';
import type { Owner } from './stack.ts';

const INNER_RELAY = `
const [net, { pipeline }, [, port, path]] = [require('node:net'), require('node:stream'), process.argv];
require('node:child_process').execFileSync('ip', ['link', 'set', 'lo', 'up']);
net.createServer((near) => pipeline(near, net.connect(path), near, () => {})).listen(port, '127.0.0.1', console.log);
`;

/** Starts an engine that has no image, and reaches the registry on loopback. Answers its socket. */
export async function startEngine(scope: Scope, engine: Owner['engine'], registry: string): Promise<string> {
  if (engine === 'podman') return (await startPodman(scope)).socket;
  const { socket } = await startDocker(scope);
  // Docker has a network of its own. A Unix socket leads from its loopback to the registry.
  const [, port = ''] = registry.split(':');
  const path = join(dirname(socket), 'registry.sock');
  const outer = createServer((near) => pipeline(near, connect(Number(port), '127.0.0.1'), near, () => {})).listen(path);
  const pid = (await readFile(join(dirname(socket), 'pid'), 'utf8')).trim();
  const words = ['--net', '--target', pid, process.execPath, '--eval', INNER_RELAY, port, path];
  const inner = spawn('nsenter', words, { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(inner, 'exit');
  scope.after(async () => {
    inner.kill();
    await ended;
    outer.close();
  });
  await Promise.race([once(inner.stdout, 'data'), ended]);
  return socket;
}
