// In an empty network, sends requests from several addresses through a router, and prints whom the backend sees.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer, get, type RequestListener } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { FIRST_WEBSITE, type RouteContract } from '@idunn/config';
import { claimStandIns, translateStandIns } from '@idunn/drivers/firewall';
import { digestJson } from '@idunn/kernel';
import { bodyOf, contractOf } from '@idunn/router/testing';
import { rig, value } from './rig.ts';

const [MACHINE, CONTAINER] = ['192.0.2.1', '172.27.0.2'];
const clients = process.argv.slice(2);
const ip = (command: string): unknown => execFileSync('ip', command.split(' '));

ip('link set lo up');
for (const address of [MACHINE, CONTAINER]) ip(`address add ${address} dev lo`);
for (const client of new Set(clients)) ip(`route replace local ${client} dev lo`);
ip('route add default dev lo');
value(await claimStandIns());
value(await translateStandIns());

const cleanUps: (() => unknown)[] = [];
const router = await rig({ after: (clean) => cleanUps.push(clean) });
const answer: RequestListener = ({ socket }, response) => response.end(`${socket.remoteAddress}:${socket.remotePort}`);

async function seenBy(port: number, transparentWebsites: string[], more: Partial<RouteContract>): Promise<string[]> {
  const backend = { host: CONTAINER, port };
  const server = (more.serviceProtocol ? createHttp2Server(answer as never) : createServer(answer)).listen(backend);
  await once(server.unref(), 'listening');
  const listen = { host: MACHINE, port: port + 8_000 };
  const contract = await contractOf({ name: `web${port}`, listen, trustedProxies: ['0.0.0.0/0'], ...more });
  await router.serve(contract, [
    { incarnation: `web@${digestJson(port)}`, activation: 'act', backend, transparentWebsites },
  ]);
  const peers: string[] = [];
  for (const localAddress of clients) {
    const request = get({ ...listen, localAddress, agent: false, headers: { 'X-Forwarded-For': '10.0.0.9' } });
    peers.push(await bodyOf((await once(request, 'response'))[0]));
  }
  return peers;
}

try {
  const http1 = await seenBy(80, [FIRST_WEBSITE], {});
  const http2 = await seenBy(81, [FIRST_WEBSITE], { serviceProtocol: 'h2c' });
  process.stdout.write(JSON.stringify({ http1, http2, proxied: await seenBy(82, [], {}) }));
} finally {
  for (const clean of cleanUps) await clean();
}
