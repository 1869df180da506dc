import { after } from 'node:test';
import { api, asOperator, NO_NOMAD, NOMAD_SERVER, startNomad, whenNodeReady } from './nomad.ts';
import { bootServer, type Server } from './server.ts';
import { until } from './until.ts';

const ACCOUNTS = '{passwd,shadow,group,gshadow}';
/** The units that the tests start. The daemon and the agent come first, or they would replace the others. */
const END_UNITS = `for pattern in idunn-main.service agent.service 'idunn-*' 'web-*' nginx.service 'postgresql@*'; do
  systemctl list-units --plain --no-legend "$pattern" | cut -d ' ' -f 1 | xargs -r systemctl stop || true
done`;
const REMOVE_FILES = `rm -rf {/etc,/run,/var/lib,/var/log,/var/cache}/idunn {/etc,/var/lib}/postgresql/*/test
rm -rf /etc/systemd/system/{,*.wants/}idunn-* /opt/{src,agent,shop-mail} /srv/{shop,orders,open,raven} /root/offsite.key
cp -p /root/accounts/${ACCOUNTS} /etc
systemctl daemon-reload; systemctl reset-failed; journalctl --quiet --rotate --vacuum-files=1`;

const ends = new AsyncDisposableStack();
after(() => ends.disposeAsync());
let server: Server | undefined;
let hasNomad = false;

/**
 * One booted server, with a network of its own, for all tests of this process. They use it in turn: each call removes
 * the fleet, users and data of the test before. A test that reboots, or needs an untouched machine, boots its own.
 */
export async function reusedServer({ nomad = false } = {}): Promise<Server> {
  if (server === undefined) server = await bootFirst();
  else await clear(server);
  if (nomad && !hasNomad) {
    await startNomad(server);
    hasNomad = true;
  }
  return server;
}

async function bootFirst(): Promise<Server> {
  const booted = await bootServer({ after: (end) => ends.defer(end) }, NO_NOMAD ? { network: 'own' } : NOMAD_SERVER);
  await booted.sh(`mkdir /root/accounts; cp -p /etc/${ACCOUNTS} /root/accounts`);
  return booted;
}

async function clear(used: Server): Promise<void> {
  await used.sh(END_UNITS);
  if (hasNomad) await purgeJobs(used);
  // A unit may end by itself before its stop, so the processes show whether all has ended.
  await until(
    () => used.run(['pgrep', '--list-full', '--full', '/var/lib/idunn|/opt/agent|nomad executor']),
    ({ out }) => out === '',
  );
  await used.sh(REMOVE_FILES);
}

async function purgeJobs(used: Server): Promise<void> {
  // A test that failed may have left the client stopped.
  await used.sh('systemctl start nomad@client');
  await whenNodeReady(used);
  const jobs = JSON.parse(await asOperator(used, api('jobs'))) as readonly { ID: string }[];
  for (const { ID } of jobs) await asOperator(used, `${api(`job/${ID}`)}'&purge=true' -X DELETE`);
}
