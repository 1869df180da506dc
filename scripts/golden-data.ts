// Runs the bundled command of this commit on one booted server, and keeps as golden files what it stores in PostgreSQL,
// in an off-site bucket, and for many files. packages/daemon/golden/README.md says how to run it.
import { join } from 'node:path';
import { CREDENTIALS, makeRegionFixture } from '../tests/e2e/lib/region.ts';
import { COMMIT, keep, keepBucket, write } from './lib/golden.ts';

/** A POST adds an order. Every answer is the URL with which the program logs in. */
const SHOP = `import http.server, os, subprocess, sys
url = os.environ.get("DATABASE_URL", "postgres://localhost/shop")
query = lambda sql: subprocess.check_output(["/usr/bin/psql", url, "-Atc", sql])
class Orders(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(url.encode())
    def do_POST(self):
        query("INSERT INTO orders VALUES ('%s')" % self.path[1:])
        self.do_GET()
if sys.argv[1:]: query("CREATE TABLE IF NOT EXISTS orders (item text)")
else: http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Orders).serve_forever()
`;

const PHOTOS = `import http.server, sys
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), http.server.SimpleHTTPRequestHandler).serve_forever()
`;

const PHOTOS_RECIPE = `schema = "idunn.recipe/v1"
target = "photos"
artifact = [{ id = "app", path = "app", kind = "directory" }]
health = { kind = "http", path = "/", timeout_ms = 5000, freshness_ms = 30000 }
[service]
artifact = "app"
path = "main.py"
interpreter = "python3"
protocol = "http"
args = ["{endpoint-port}", "{state-path:uploads}"]
[state]
schema = "photos/1"
store = [{ id = "uploads", kind = "files", path = "uploads" }]
`;

const photosBinding = (commit: string): string => `schema = "idunn.binding/v1"
target = "photos"
interpreter.python3.path = "/usr/bin/python3"
workload = { user = "games", single_process = true }
endpoint = {}
state = { root = "/srv/photos", backup_on_deploy = true, backup_in_parts = true }
[source]
origin = "/srv/src/photos"
ref = "refs/heads/main"
minimum_revision = "${commit}"
recipe = "recipe.toml"
`;

await using ends = new AsyncDisposableStack();
const site = await makeRegionFixture({ after: (end) => ends.defer(end) }, ['web1']);
const host = site.host('web1');
await host.sh('mkdir /root/kept; idunn setup --yes');

// A service on PostgreSQL, deployed twice. The backup has the first order, and the server has both.
write(host, '/srv/src/shop/app.py', SHOP);
write(host, '/srv/src/shop/Procfile', 'web: python3 app.py\nrelease: python3 app.py migrate\n');
await host.sh(`version=$(ls /usr/lib/postgresql | tail -1)
  pg_dropcluster --stop $version main || true; pg_createcluster --start --locale C -e UTF8 $version main
  cd /srv/src/shop; git init -q -b main; git add -A; ${COMMIT} -m First
  idunn init --port 8080 --postgres; git add -A; ${COMMIT} -m Recipe; idunn postgres setup shop; idunn up shop`);
await host.sh(`cd /srv/src/shop; curl -fsS -X POST http://127.0.0.1:8080/first
  idunn backup shop --to /root/kept/postgres-backup.tar.gz --reason 'for ever'
  echo '# Second' >> app.py; ${COMMIT} -am Second; idunn up shop
  curl -fsS -X POST http://127.0.0.1:8080/second > /root/kept/postgres-login.txt`);

// Two releases with more files than a release's record lists. The second shares all but main.py with the first.
write(host, '/srv/src/photos/app/main.py', PHOTOS);
write(host, '/srv/src/photos/recipe.toml', PHOTOS_RECIPE);
const first = await host.sh(`cd /srv/src/photos; mkdir app/lib; for n in $(seq 2000); do echo same > app/lib/$n; done
  git init -q -b main; git add -A; ${COMMIT} -m First; git rev-parse HEAD`);
write(host, '/etc/idunn/bindings/photos.toml', photosBinding(first.trim()));
const deploy = (name: string): string =>
  `cd /srv/src/photos; echo '# ${name}' >> app/main.py; ${COMMIT} -am ${name}; idunn up photos`;
await host.sh(`mkdir /srv/photos; idunn up photos; install -d -o games /srv/photos/uploads
  for n in $(seq 600); do echo $n > /srv/photos/uploads/$n; done; ${deploy('Second')}`);
await host.sh(`cd /var/lib/idunn/main/releases; both=$(grep -l '"target":"photos"' */release.json | xargs dirname)
  tar -czf /root/kept/shared-releases.tar.gz --sort=name $both`);

// With so many uploads, a deployment's backup is in parts. The next one shares a part, of which two files are outdated.
await host.sh(`cd /srv/photos/uploads; rm 1; echo changed > 2; echo new > 601; ${deploy('Third')}`);
const listed = JSON.parse(await host.sh('idunn backup photos --list --json')) as { backups: { file: string }[] };
await host.sh(`tar -czf /root/kept/backup-in-parts.tar.gz -C ${listed.backups[0]?.file} .`);

// The bucket gets the fleet's backup and both services' data.
await host.sh(`idunn offsite init ${site.minio.url} --credentials-file ${CREDENTIALS} --key /root/kept/offsite.key \\
  --format age
  idunn offsite backup`);
await host.sh(`cd /; runuser -u postgres -- pg_dumpall --inserts | gzip -9n > /root/kept/postgres-server.sql.gz
  root=$(sed -n 's/^root = "\\([^"]*\\)".*/\\1/p' /etc/idunn/bindings/shop.toml)
  tar -czf /root/kept/postgres-state.tar.gz -C $root .`);
const folder = keep(host, 'daemon');
await host.powerOff();
await keepBucket(site.minio, join(folder, 'offsite-bucket.json.gz'));
