// In an empty network, connects to a server from the stand-in of each client in its arguments, and prints whom it sees.
import { once } from 'node:events';
import { createServer, Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { standInFor } from '@idunn/config/model/stand-ins';
import { runFirewallProgram } from '../nft.ts';
import { claimStandIns, translateStandIns } from '../stand-ins.ts';

const SERVER = { host: '172.27.0.2', port: 25 };

await runFirewallProgram('ip', ['link', 'set', 'lo', 'up']);
await runFirewallProgram('ip', ['address', 'add', SERVER.host, 'dev', 'lo']);
await runFirewallProgram('ip', ['route', 'add', 'default', 'dev', 'lo']);
for (const setUp of [claimStandIns, translateStandIns, claimStandIns, translateStandIns]) {
  const done = await setUp();
  if (!done.ok) throw new Error(done.refusal.reason);
}
await using server = createServer((socket) => socket.end(`${socket.remoteAddress}\n`)).listen(SERVER);
await once(server, 'listening');
for (const client of process.argv.slice(2)) {
  const { address, typeOfService } = standInFor(client);
  const socket = new Socket().once('connectionAttempt', () => socket.setTypeOfService(typeOfService));
  process.stdout.write(await text(socket.connect({ ...SERVER, localAddress: address })));
}
