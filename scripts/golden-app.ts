// Runs the bundled command of this commit on one booted server, and keeps as golden files what it stores for an app on
// MariaDB, its preview, people and notices. packages/daemon/golden/README.md says how to run it.
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { appendFileSync, copyFileSync } from 'node:fs';
import { signWithPasskey } from '@idunn/daemon/testing';
import { makeNamespace } from '../tests/e2e/lib/network.ts';
import { startPebble } from '../tests/e2e/lib/pebble.ts';
import { bootServer } from '../tests/e2e/lib/server.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { COMMIT, COPY_DATABASE, keep, write } from './lib/golden.ts';

const DASHBOARD = 'idunn.example.localhost';

/** A POST adds an order. Every answer is the URL with which the program logs in. */
const SHOP = `import http.server, os, subprocess, sys, urllib.parse
url = urllib.parse.urlparse(os.environ["DATABASE_URL"])
login = ["-h", url.hostname, "-P", str(url.port), "-u", url.username, "-p" + urllib.parse.unquote(url.password)]
query = lambda sql: subprocess.check_output(["/usr/bin/mariadb", "--no-defaults", *login, url.path[1:], "-e", sql])
class Orders(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(url.geturl().encode())
    def do_POST(self):
        query("INSERT INTO orders VALUES ('%s')" % self.path[1:])
        self.do_GET()
if sys.argv[1] == "migrate":
    query("CREATE TABLE IF NOT EXISTS orders (item text); CREATE VIEW IF NOT EXISTS items AS SELECT item FROM orders")
else: http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Orders).serve_forever()
`;

const CHAT = `import http.server
class Chat(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["content-length"]))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"ok")
http.server.HTTPServer(("127.0.0.1", 9000), Chat).serve_forever()
`;

const RECIPE = `schema = "idunn.recipe/v1"
target = "shop"
artifact = [{ id = "app", path = "app", kind = "directory" }]
health = { kind = "http", path = "/", timeout_ms = 5000, freshness_ms = 30000 }
runner.build = { programs = ["python3"], environment = ["LICENCE_KEY"] }
step = [{ id = "check", profile = "build", argv = ["python3", "app/check.py"] }]
state = { schema = "shop/1", store = [{ id = "db", kind = "mysql" }] }
release_command = { artifact = "app", path = "main.py", interpreter = "python3", args = ["migrate"] }
[service]
artifact = "app"
path = "main.py"
interpreter = "python3"
protocol = "http"
routed = true
args = ["{endpoint-port}"]
required_environment = ["DATABASE_URL"]
`;

const binding = (commit: string): string => `schema = "idunn.binding/v1"
target = "shop"
source = { origin = "/srv/src", ref = "refs/heads/main", minimum_revision = "${commit}", recipe = "recipe.toml" }
interpreter.python3.path = "/usr/bin/python3"
workload.user = "games"
endpoint = {}
state = { root = "/srv/shop", transition = "migrate", mysql = { secret = "mysql" } }
environment.DATABASE_URL = "{state-url:db}"
[runner.build]
kind = "bubblewrap"
allowed_programs.python3 = "/usr/bin/python3"
environment.LICENCE_KEY = { secret = "licence" }
[route]
listen = { host = "127.0.0.1", port = 8080 }
[previews]
domain = "previews.localhost"
branches = ["feature/*"]
sleep_after = "1m"
data = "copy"
neutralise = [{ what = "items", statement = "UPDATE orders SET item = 'scrubbed'" }]
`;

await using ends = new AsyncDisposableStack();
const scope = { after: (end: () => Promise<void>) => ends.defer(end) };
const network = await makeNamespace(scope);
execFileSync('env', [...network.enter, 'ip', 'link', 'set', 'lo', 'up']);
const host = await bootServer(scope, { network: async () => `/proc/${network.pid}/ns/net` });
const shows = (line: string, text: string) =>
  until(
    () => host.run(['sh', '-c', line]),
    ({ out }) => out.includes(text),
    { limitMs: 180_000, againMs: 2_000 },
  );
write(host, '/root/chat.py', CHAT);
await host.sh('mkdir /root/kept /srv/shop; systemd-run python3 /root/chat.py; idunn setup --yes');

// A service on MariaDB, deployed twice. The backup has the first order, and the server has both.
await host.sh(`install -d -o mysql /srv/mysql /run/mysqld
  mariadb-install-db --user=mysql --datadir=/srv/mysql --skip-test-db
  systemd-run -p Type=notify -p User=mysql /usr/sbin/mariadbd --datadir=/srv/mysql`);
write(host, '/srv/src/app/main.py', SHOP);
write(host, '/srv/src/app/check.py', 'print("all is well")\n');
write(host, '/srv/src/recipe.toml', RECIPE);
const first = await host.sh(`cd /srv/src; git init -q -b main; git add -A; ${COMMIT} -m First; git rev-parse HEAD`);
write(host, '/etc/idunn/bindings/shop.toml', binding(first.trim()));
await host.sh('echo a-licence | idunn secret set shop licence; idunn mysql setup shop; idunn up shop');
await host.sh(`curl -fsS -X POST http://127.0.0.1:8080/first
  idunn backup shop --to /root/kept/mysql-backup.tar.gz --reason 'for ever'
  idunn backup shop; idunn backup shop --try`);
await host.sh(`cd /srv/src; echo '# Second' >> app/main.py; ${COMMIT} -am Second; idunn up shop`);
await host.sh(`echo 'open sesame' | idunn password set shop --user guest
  curl -fsS -u 'guest:open sesame' -X POST http://127.0.0.1:8080/second > /root/kept/mysql-login.txt`);

// A preview on a scrubbed copy, with a database server of its own.
await host.sh('git -C /srv/src branch coupons; idunn preview up coupons --service shop');

// The dashboard's domain. Bo has a passkey and a session, and Cy is only invited.
const pebble = await startPebble(scope, { httpPort: 80, tlsPort: 443, within: network.enter });
copyFileSync(pebble.caFile, host.path('/etc/pebble.pem'));
appendFileSync(host.path('/etc/idunn/fleet.toml'), pebble.fleetTable.replace(pebble.caFile, '/etc/pebble.pem'));
await host.sh(`idunn dashboard domain ${DASHBOARD}; idunn webhook shop; idunn people invite Cy --role admin`);
const link = JSON.parse(await host.sh('idunn people invite Bo --role developer --service shop --json'));
const { origin, hash } = new URL(link.url);
const post = async (path: string, body: object) => {
  const curl = `curl -fsSk -c /root/cookies -H 'origin: ${origin}' --json @- ${origin}/v1/session/${path}`;
  return JSON.parse(await host.sh(curl, { input: JSON.stringify(body) }));
};
const invitation = hash.slice(1);
const { privateKey } = generateKeyPairSync('ed25519');
const { challenge } = (await post('challenge', { invitation })).options;
const { key } = await post('passkey', signWithPasskey('laptop', privateKey, { challenge, origin, invitation }));
const cookie = (await host.sh('tail -1 /root/cookies | cut -f 7')).trim();
const passkey = privateKey.export({ format: 'jwk' });
write(host, '/root/kept/browser.json', `${JSON.stringify({ origin, key, cookie, passkey }, null, 2)}\n`);

// Two channels, and a failed deployment that nobody follows.
await host.sh(`idunn notify add http://127.0.0.1:9000/hooks/team --kind mattermost --name team --deployments
  idunn notify add http://127.0.0.1:9000/pager --kind webhook
  cd /srv/src; echo 'exit(3)' >> app/check.py; ${COMMIT} -am Broken; idunn up shop --detach || [ $? = 4 ]`);
await shows('idunn incidents --json', 'deployment-failed');
await shows('idunn preview list --service shop', 'asleep');

// The daemon writes the services' usage when it stops.
await host.sh(`cd /root/kept; state=/var/lib/idunn/main/state
  idunn backup --fleet --to /root/kept/app-fleet-backup.tar.gz --reason 'for ever'
  ${COPY_DATABASE} $state/records.sqlite app-records.sqlite; gzip -9n app-records.sqlite
  systemctl stop 'idunn*.service'
  tar -czf app-state.tar.gz -C $state notify.json usage deployment-logs route-settings
  tar -czf mysql-state.tar.gz -C /srv/shop .
  mariadb-dump --system=users --insert-ignore > mysql-server.sql
  mariadb-dump --databases idunn_states shop >> mysql-server.sql; gzip -9n mysql-server.sql`);
keep(host, 'daemon');
