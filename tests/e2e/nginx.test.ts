import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { enableNginx, NO_NGINX } from './lib/nginx.ts';
import { reusedServer } from './lib/reused-server.ts';
import { NO_SERVER } from './lib/server.ts';
import { makeRepositories } from './lib/set-up.ts';
import { until } from './lib/until.ts';

const skip = NO_SERVER || NO_NGINX || (!existsSync('/usr/bin/curl') && 'curl is not installed');
const COMMIT = 'git add . && git -c user.name=Ada -c user.email=ada@example.org commit -qm Deploy';
const FRAGMENT = '/etc/nginx/conf.d/idunn-main.conf';

test('Debian’s nginx.service carries a route, as docs/guides/proxies.md sets it up', { skip }, async () => {
  const server = await reusedServer();
  const sh = (lines: string) => server.sh(lines, { directory: '/opt/src/almanac' });
  const get = () => sh('curl --silent --fail --max-time 30 --header "Host: shop.example.org" 127.0.0.1/version');
  const status = async () => (await server.run(['idunn', 'status'])).out;
  const workers = () => sh('pgrep --newest --parent "$(cat /run/nginx.pid)"');
  await makeRepositories(server.path('/opt/src'));
  await enableNginx(server);
  await sh(`idunn setup --yes; idunn init; ${COMMIT}
sed -i 's/^listen = .*/driver = "nginx"\\nlisten = { host = "0.0.0.0", port = 80 }\\nnames = ["shop.example.org"]/' \\
  /etc/idunn/bindings/almanac.toml
idunn up almanac`);
  assert.notEqual(await get(), '');
  assert.equal(await sh(`stat --format '%U %a' ${FRAGMENT}`), 'root 600\n');

  const before = await workers();
  await sh(`echo '# second' >> almanac.py; ${COMMIT}; idunn up almanac`);
  assert.equal(await workers(), before, 'a switch does not reload');

  await sh('systemctl stop idunn-main; systemctl restart nginx');
  assert.notEqual(await get(), '', 'nginx comes up with the member, without the daemon');

  await sh(`echo '# mine' >> ${FRAGMENT}; systemctl start idunn-main`);
  await until(status, (said) => said.includes('was edited'));
  await sh(`rm ${FRAGMENT}`);
  await until(status, () => existsSync(server.path(FRAGMENT)));

  await sh('idunn remove almanac --confirm almanac');
  assert.equal(await sh('find /etc/nginx/conf.d /var/lib/idunn-nginx -mindepth 1'), '');
});
