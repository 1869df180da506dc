import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { reusedServer } from './lib/reused-server.ts';
import { NO_SERVER } from './lib/server.ts';
import { until } from './lib/until.ts';

const skip = NO_SERVER || (!existsSync('/usr/bin/bwrap') && 'bwrap is not installed');
const COMMIT = 'git add . && git -c user.name=Ada -c user.email=ada@example.org commit -qm Deploy';
const BINDING = '/etc/idunn/bindings/shop.toml';

/** Finds its root as frameworks do, and is told nothing of its state. Each role leaves its name everywhere. */
const APP = `import http.server, json, os, signal, sqlite3, sys
root, role = os.path.dirname(os.path.realpath(__file__)), sys.argv[1]
print(role, "one", flush=True)
for word, stream in (("two", "/dev/stdout"), ("three", "/dev/stderr")):
    with open(stream, "w") as opened: print(role, word, file=opened)
for path in ("tmp/pids/roles", ".next/cache/roles", "storage/roles"):
    with open(root + "/" + path, "a") as opened: opened.write(role + " ")
def query(*words):
    with sqlite3.connect(root + "/data/db.sqlite3") as database: return database.execute(*words).fetchall()
query("CREATE TABLE IF NOT EXISTS roles (name TEXT)")
query("INSERT INTO roles VALUES (?)", [role])
class Page(http.server.BaseHTTPRequestHandler):
    def log_message(*_): pass
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({
            "rows": " ".join(name for (name,) in query("SELECT name FROM roles")),
            "files": open("storage/roles").read().strip(),
            "scratch": open("tmp/pids/roles").read().strip(),
            "sealed": open("link").read() + open(".next/BUILD_ID").read() + open("data/seeds").read(),
            "writable": [path for path in (".", ".next", "data", "app.py") if os.access(path, os.W_OK)],
        }).encode())
if role == "web": http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Page).serve_forever()
if role == "worker": signal.pause()
`;

const runs = (role: string): string => `interpreter = "python3"\npath = "app.py"\nargs = ["${role}"]`;
const RECIPE = `schema = "idunn.recipe/v1"
target = "shop"
[[artifact]]
id = "app"
kind = "directory"
path = "."
[service]
artifact = "app"
${runs('web')}
required_environment = ["PORT"]
protocol = "http"
routed = true
scratch = ["tmp", ".next/cache"]
[health]
kind = "http"
path = "/"
[state]
schema = "shop/1"
store = [
  { id = "db", kind = "sqlite", path = "shop.db", mount = "data/db.sqlite3" },
  { id = "uploads", kind = "files", path = "uploads", mount = "storage" },
]
[[process]]
id = "worker"
settle_ms = 200
${runs('worker')}
[[job]]
id = "nightly"
schedule = "0 0 29 2 *"
${runs('job')}
`;

const FILES = {
  'app.py': APP,
  'deployment/idunn/recipe.toml': RECIPE,
  'data/db.sqlite3': 'a development database',
  'data/seeds': 'c',
  'storage/.keep': '',
  'tmp/pids/roles': 'sealed ',
  '.next/BUILD_ID': 'b',
  'read me: 100%.txt': 'a',
};

const binding = (commit: string): string => `schema = "idunn.binding/v1"
target = "shop"
[source]
origin = "/opt/src/shop"
ref = "refs/heads/main"
minimum_revision = "${commit}"
recipe = "deployment/idunn/recipe.toml"
[interpreter.python3]
path = "/usr/bin/python3"
[workload]
driver = "systemd"
[state]
root = "/srv/shop"
[endpoint]
[route]
listen = { host = "127.0.0.1", port = 8080 }
[environment]
PORT = "{endpoint-port}"
`;

test('units of systemd open /dev/stdout, and write scratch paths and stores in their tree', { skip }, async (t) => {
  const server = await reusedServer();
  const sh = (lines: string) => server.sh(lines, { directory: '/opt/src/shop' });
  for (const [name, text] of Object.entries(FILES)) {
    const file = server.path(`/opt/src/shop/${name}`);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, text);
  }
  await sh(`ln -s read* link; git init -q -b main; ${COMMIT}; mkdir /srv/shop; idunn setup --yes`);
  await writeFile(server.path(BINDING), binding((await sh('git rev-parse HEAD')).trim()));
  const seen = async (): Promise<Record<string, unknown>> => JSON.parse(await sh('curl -sf http://127.0.0.1:8080/'));
  const whenWorking = () => until(seen, ({ rows }) => String(rows).endsWith('worker'));

  await sh('idunn up shop');
  await whenWorking();
  await sh('systemctl daemon-reload; idunn job run shop nightly; idunn verify shop');
  const roles = 'web worker job';
  assert.deepEqual(await seen(), {
    rows: roles,
    files: roles,
    scratch: `sealed ${roles}`,
    sealed: 'abc',
    writable: [],
  });
  assert.match(await sh('idunn status shop'), /healthy/);
  for (const [process, role] of Object.entries({ main: 'web', worker: 'worker', nightly: 'job' })) {
    const lines = new RegExp(`${role} one\n.*${role} two\n.*${role} three\n`);
    assert.match(await sh(`idunn logs shop --process ${process}`), lines);
    assert.match(await sh('journalctl --sync; journalctl --identifier=shop'), lines);
  }

  await t.test('a release command gets the same stores and new scratch paths', async () => {
    const edit = async (table: string, line: string): Promise<void> =>
      writeFile(server.path(BINDING), (await readFile(server.path(BINDING), 'utf8')).replace(table, `$&\n${line}`));
    const recipe = `${RECIPE}[release_command]\n${runs('release')}\n`;
    await writeFile(server.path('/opt/src/shop/deployment/idunn/recipe.toml'), recipe);
    await edit('[state]', 'transition = "migrate"');
    await edit('[workload]', 'user = "keeper"');
    await sh(`${COMMIT}; useradd --system keeper; idunn up shop`);
    const { rows, scratch } = await whenWorking();
    assert.deepEqual([rows, scratch], [`${roles} release web worker`, 'sealed web worker']);
  });

  await t.test('a release command that fails on the real state is undone, and the old build returns', async () => {
    const before = await seen();
    // Only the real run sees the state root of the machine.
    const fails = `if role == "release" and os.stat("/srv/shop").st_ino == ${await sh('stat -c %i /srv/shop')}`.trim();
    await writeFile(server.path('/opt/src/shop/app.py'), `${APP}${fails}: sys.exit(1)\n`);
    await assert.rejects(sh(`${COMMIT}; idunn up shop`), /migration-failed/);
    assert.equal((await whenWorking())['rows'], `${String(before['rows'])} web worker`);
  });

  await t.test('nothing is left of scratch paths and relays', async () => {
    await sh('idunn down shop');
    await until(
      () => sh('find /var/lib/idunn -path "*/.scratch/*"; pgrep -a "^(tee|journalctl)$" || true'),
      (left) => left === '',
    );
  });
});
