// Runs the bundled command of this commit on two booted servers, and keeps what it stores as golden files.
// packages/daemon/golden/README.md says how to run it.
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { CREDENTIALS, type Host, makeRegionFixture } from '../tests/e2e/lib/region.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { COMMIT, COPY_DATABASE, keep, keepBucket, write } from './lib/golden.ts';

const NODE = `/usr/local/lib/node_modules/idunn/dist/node_modules/node-linux-${process.arch}/bin/node`;

/** Each POST adds a row and a file, where the program has a state. */
const PROGRAM = `import http.server, os, sqlite3, sys
port, *state = sys.argv[1:]
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
    def do_POST(self):
        name = self.path[1:]
        with database: database.execute("INSERT INTO notes VALUES (?)", (name,))
        with open(os.path.join(state[1], name), "w") as file: file.write("the " + name + " upload")
        self.do_GET()
if state:
    os.makedirs(state[1], exist_ok=True)
    database = sqlite3.connect(state[0])
    database.executescript("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS notes (id TEXT)")
http.server.HTTPServer(("127.0.0.1", int(port)), Handler).serve_forever()
`;

const recipe = (target: string, args: string, more = ''): string => `schema = "idunn.recipe/v1"
target = "${target}"
artifact = [{ id = "app", path = "app", kind = "directory" }]
health = { kind = "http", path = "/", timeout_ms = 5000, freshness_ms = 30000 }
[service]
artifact = "app"
path = "main.py"
interpreter = "python3"
protocol = "http"
args = ["{endpoint-port}"${args}]
${more}`;

const PATHS = ', "{state-path:db}", "{state-path:uploads}"';
const STATE = `[state]
schema = "notes/1"
store = [{ id = "db", kind = "sqlite", path = "notes.db" }, { id = "uploads", kind = "files", path = "uploads" }]
`;
const JOB = '[[job]]\nid = "nightly"\ninterpreter = "python3"\npath = "job.py"\nschedule = "30 2 * * *"\n';
const REPOSITORY = {
  'app/main.py': PROGRAM,
  'app/job.py': 'print("done")\n',
  'public/index.html': 'A page\n',
  'notes.toml': recipe('notes', PATHS, `routed = true\nrequired_environment = ["TOKEN"]\n${STATE}${JOB}`),
  'diary.toml': recipe('diary', PATHS, STATE),
  'web.toml': recipe('web', '', 'routed = true'),
  'site.toml': `schema = "idunn.recipe/v1"
target = "site"
artifact = [{ id = "site", path = "public", kind = "directory" }]
static_release = { artifact = "site" }
`,
};

const service = (user: string): string =>
  `interpreter.python3.path = "/usr/bin/python3"
workload = { user = "${user}", single_process = true }\nendpoint = {}\n`;
const route = (port: number): string => `route.listen = { host = "127.0.0.1", port = ${port} }\n`;

await using ends = new AsyncDisposableStack();
const site = await makeRegionFixture({ after: (end) => ends.defer(end) }, ['web1', 'web2']);
const [web1, web2] = [site.host('web1'), site.host('web2')];
const region = async () => {
  const status = await web1.client().status();
  return status.ok ? status.value.region : undefined;
};
const post = (host: Host, name: string) => host.sh(`curl -fsS -X POST http://127.0.0.1:8080/${name}`);
const copied = async (): Promise<unknown> => {
  const sinceMs = Date.now();
  return until(region, (now) => Date.now() - (now?.services[0]?.copiedAgoMs ?? Infinity) > sinceMs + 1_000);
};

// Both servers have the same repository, because the agent builds from its own.
for (const host of site.hosts) {
  for (const [file, text] of Object.entries(REPOSITORY)) write(host, `/srv/src/${file}`, text);
  await host.sh(`mkdir /root/kept; cd /srv/src; git init -q -b main; git add -A
    GIT_AUTHOR_DATE=2026-01-01T00:00Z GIT_COMMITTER_DATE=2026-01-01T00:00Z ${COMMIT} -m First; idunn setup --yes`);
}
const first = (await web1.sh('git -C /srv/src rev-parse HEAD')).trim();
const bind = (target: string, lines: string, source = ''): void => {
  const git = `origin = "/srv/src"\nref = "refs/heads/main"\nminimum_revision = "${first}"
recipe = "${target}.toml"\n`;
  const head = `schema = "idunn.binding/v1"\ntarget = "${target}"\n`;
  const from = source.startsWith('package') ? source : git + source;
  write(web1, `/etc/idunn/bindings/${target}.toml`, `${head}${lines}[source]\n${from}`);
};
const policy = (lines: string): void =>
  write(web1, '/etc/idunn/policies/web.toml', `schema = "idunn.policy/v1"\n${lines}`);

// A region with one service, which has a database, files, a secret and a job.
const init = `idunn region init ${site.minio.url} --name fra --address ${web1.address} < ${CREDENTIALS}`;
const code = await web1.sh(`${init} > /dev/null; idunn region code`);
await web2.sh(`idunn region join --address ${web2.address}`, { input: code });
const own = 'state.root = "/srv/notes"\nenvironment.TOKEN = { secret = "TOKEN" }\nregion.files = "continuous"\n';
bind('notes', service('games') + route(8080) + own);
bind('site', `workload.driver = "static-release"\n${route(8082)}`);
await web1.sh(`mkdir /srv/notes; echo 'an old token' | idunn secret set notes TOKEN
  echo 'open sesame' | idunn secret set notes TOKEN; idunn secret rotate --key; idunn up notes site`);
await post(web1, 'first');
await web1.sh(
  `idunn job run notes nightly; idunn backup notes --to /root/kept/service-backup.tar.gz --reason 'for ever'`,
);

// A service that is authorized, rolled out, pushed, deployed from its package and scaled.
const authorizer = JSON.parse(await web1.sh('idunn key authorizer /root/authorizer --json')) as { publicKey: string };
const web = `policy = "web"\n${service('news')}${route(8081)}`;
policy('[rollout]\nstages = [{ share = 50, window_ms = 600_000 }]\n');
bind('web', web, `selection = "signed-authorization"\nauthorizers = ["${authorizer.publicKey}"]\n`);
const authorize = 'idunn authorize web --key /root/authorizer --commit $(git -C /srv/src rev-parse HEAD)';
await web1.sh(`${authorize}; idunn up web`);
const old = JSON.parse(await web1.sh('idunn status web --json')).targets[0].admitted.build as string;
await web1.sh(`cd /srv/src; ${COMMIT} -m Second; ${authorize}; idunn up web --detach || [ $? = 4 ]`);
await until(
  () => web1.run(['idunn', 'rollout', 'advance', 'web', '--all']),
  (ran) => ran.code === 0,
);
const sbom = { bomFormat: 'CycloneDX', specVersion: '1.6', components: [{ purl: 'pkg:pypi/pad@1.3.0' }] };
const storage = { filesystem: { rootdirectory: '/srv/registry' } };
write(web1, '/root/sbom.json', JSON.stringify(sbom));
write(web1, '/root/registry.yml', JSON.stringify({ version: '0.1', storage, http: { addr: '127.0.0.1:5000' } }));
const trusted = await web1.sh(`systemd-run docker-registry serve /root/registry.yml; idunn up web
  idunn key publisher /root/publisher; idunn key show authority
  idunn release push web 127.0.0.1:5000/acme/web:stable --sign-with /root/publisher --sbom /root/sbom.json`);
const trust = ['[trust]', ...[...trusted.matchAll(/\[trust\]: (.*)/g)].map(([, line]) => line)].join('\n');
policy(`${trust}\nsbom = {}\n`);
bind('web', web, 'package = "127.0.0.1:5000/acme/web"\ntag = "stable"\n');
await web1.sh(`idunn up web; idunn scale web 2; idunn release revoke ${old} --reason 'a leak'
  tar -czf /root/kept/registry.tar.gz -C /srv/registry/docker/registry/v2 .
  tar -czf /root/kept/held-package.tar.gz -C /var/lib/idunn/main/releases packages`);

// The history gets an incident, which is open while the policy forbids a part of the package.
policy(`${trust}\nsbom.forbidden = ["pkg:pypi/pad"]\n`);
await until(
  () => web1.run(['idunn', 'incidents']),
  ({ out }) => out.includes('trust-lapsed'),
);
policy(`${trust}\nsbom = {}\n`);

// An agent beside the second server's daemon.
appendFileSync(web1.path('/etc/idunn/fleet.toml'), `\n[machines]\nlisten = "${web1.address}:7443"\n`);
const invited = JSON.parse(await web1.sh('idunn machine add raven --json')) as { url: string; code: string };
await web2.sh('idunn machine agent /srv/idunn-agent; mkdir -p /srv/raven/data/diary');
const grants =
  'targets = ["diary"]\ndirectory = "/srv/raven"\nplaces = ["/srv/src"]\nprograms.python3 = "/usr/bin/python3"\n';
write(web2, '/srv/idunn-agent/agent.toml', `schema = "idunn.agent/v1"\n${grants}`);
await web2.sh(
  `${NODE} /srv/idunn-agent join ${invited.url} --code ${invited.code}; systemd-run ${NODE} /srv/idunn-agent run`,
);
await until(
  () => web2.run(['grep', 'Attached', '/srv/raven/logs/agent.log']),
  (ran) => ran.code === 0,
);
bind('diary', `node = "raven"\n${service('irc')}state.root = "/srv/raven/data/diary"\n`);
await web1.sh(`idunn up diary --ref ${first}`);
await web2.sh('tar -czf /root/kept/agent.tar.gz --exclude=raven/cache -C /srv idunn-agent/agent.toml raven');
keep(web2, 'agent');

// A move, a new region key, and a failover.
await web1.sh('idunn move notes web2; idunn region rekey');
await post(web1, 'second');
await copied();
await web2.powerOff();
await until(
  () => web1.run(['script', '-qec', 'idunn region ended web2', '/dev/null'], { input: 'web2 is off\n' }),
  (ran) => ran.code === 0,
);
await until(region, (now) => now?.services[0]?.home === 'web1' && now.services[0].state === 'serving');
await post(web1, 'third');
await copied();

// The stores are copied while `open` and `exec` run, because only then do they have records.
await web1.sh(`systemd-run idunn open --print --for ada --role view; idunn up site --at 02:00
  idunn freeze engage web --reason 'the holidays'
  systemd-run idunn exec web -- /usr/bin/python3 -c 'import signal; signal.pause()'`);
await until(
  () => web1.sh('idunn history web --json; idunn session list'),
  (text) => text.includes('exec.started') && text.includes('page:ada'),
);
await web1.sh(`cd /root/kept; state=/var/lib/idunn/main/state
  idunn backup --fleet --to /root/kept/fleet-backup.tar.gz --reason 'for ever'
  ${COPY_DATABASE} $state/records.sqlite records.sqlite; cp $state/secrets.key .
  ${COPY_DATABASE} $state/observer/observer.sqlite observer.sqlite; gzip -9n *.sqlite`);
const folder = keep(web1, 'daemon');

await web1.powerOff();
await keepBucket(site.minio, join(folder, 'bucket.json.gz'));
