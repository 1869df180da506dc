// Runs in network and mount namespaces of its own. For each shell script among its arguments, it sets a firewall up and
// prints what Idunn reads there, and whether a real visitor connects before and after Idunn's command.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { readPortAccess } from '../access.ts';

const LISTEN = { host: '0.0.0.0', port: 443 };
const NETWORK = `
  mount -t tmpfs none /run
  ip netns add visitor
  ip link set lo up
  ip link add eth0 type veth peer name eth0 netns visitor
  ip address add 192.0.2.1/24 dev eth0; ip link set eth0 up
  ip -n visitor address add 192.0.2.2/24 dev eth0; ip -n visitor link set eth0 up
  ip link add docker0 type veth peer name container
  ip address add 172.17.0.1/16 dev docker0; ip link set docker0 up; ip link set container up`;

const shell = (script: string): string => execFileSync('sh', ['-ec', script], { encoding: 'utf8' });

/** Only a dropped connection takes the whole second. The kernel accepts the others without this process. */
const connects = (): boolean =>
  shell(`ip netns exec visitor timeout 1 bash -c ': < /dev/tcp/192.0.2.1/443' 2> /dev/null && echo yes || :`) !== '';

shell(NETWORK);
const server = createServer().listen(LISTEN);
await once(server, 'listening');
const results = [];
for (const script of process.argv.slice(2)) {
  shell(`nft flush ruleset; ${script}`);
  const [access] = await readPortAccess([LISTEN], false);
  const commands = access?.obstacles.map(({ command }) => command) ?? [];
  const before = connects();
  for (const command of commands) shell(command);
  const [afterwards] = await readPortAccess([LISTEN], false);
  results.push({ state: access?.state, before, commands, after: connects() && afterwards?.state });
}
process.stdout.write(JSON.stringify(results));
server.close();
