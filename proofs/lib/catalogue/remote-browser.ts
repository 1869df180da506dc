// Chromium drops its connections whenever an address of its machine changes, and Docker adds one for each network.
// So the browser gets a network namespace of its own, as on a user's computer.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type Browser, chromium } from 'playwright-core';
import { hostFile } from '../../../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { CHROMIUM } from '../page/browser.ts';

const PROXY_HOST = '10.255.0.1';
const IP_COMMANDS = [
  'netns add browser',
  'link add browser type veth peer name eth0 netns browser',
  `address add ${PROXY_HOST}/30 dev browser`,
  'link set browser up',
  '-netns browser address add 10.255.0.2/30 dev eth0',
  '-netns browser link set eth0 up',
];
const NO_AUTHENTICATION = Buffer.from([5, 0]);
const CONNECTED = Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]);

/** Serves SOCKS 5 (RFC 1928). Every name leads to the Docker host's loopback. */
async function relay(near: Socket): Promise<void> {
  await once(near, 'data');
  near.write(NO_AUTHENTICATION);
  const [request] = (await once(near, 'data')) as [Buffer];
  const far = connect({ host: '127.0.0.1', port: request.readUInt16BE(request.length - 2), noDelay: true });
  await once(far, 'connect');
  near.write(CONNECTED);
  near.once('close', () => far.destroy()).pipe(far);
  far.on('error', () => near.destroy()).pipe(near);
}

/** Call this on the tests' Docker host, which takes the namespace with it when it ends. */
export async function launchRemoteBrowser(scope: Scope): Promise<Browser> {
  for (const command of IP_COMMANDS) execFileSync('ip', command.split(' '));
  const proxy = createServer({ noDelay: true }, (near) => {
    const drop = (): void => void near.destroy();
    relay(near.on('error', drop)).catch(drop);
  });
  await once(proxy.listen(0, PROXY_HOST), 'listening');
  scope.after(async () => void proxy.close());

  const executablePath = hostFile('chromium');
  await writeFile(executablePath, `#!/bin/sh\nexec nsenter --net=/run/netns/browser ${CHROMIUM} "$@"\n`, {
    mode: 0o755,
  });
  const server = `socks5://${PROXY_HOST}:${(proxy.address() as AddressInfo).port}`;
  const browser = await chromium.launch({ executablePath, proxy: { server, bypass: '<-loopback>' } });
  scope.after(() => browser.close());
  return browser;
}
