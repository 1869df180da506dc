import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { addAttended } from './attended.ts';
import type { Fleet, Scope } from './fleet.ts';

const REDIS = '/usr/bin/redis-server';
const HEALTH = 'interval_ms = 200\ntimeout_ms = 1000\nfreshness_ms = 5000';

/** The password goes to Redis through its standard input, so that no argument shows it. */
const START = `exec ${REDIS} "$PWD/redis.conf" --port "$1" --dir "$2" - <<END
requirepass "$PASSWORD"
END
`;

/** Counts its visits in Redis. It does not start without it, and it prints its URL as a careless program does. */
const COUNTER = `import { createServer } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
const { hostname, port, password } = new URL(process.env.REDIS_URL);
console.log('using ' + process.env.REDIS_URL);
const ask = (command) => {
  const socket = connect(Number(port), hostname);
  socket.write('AUTH "' + decodeURIComponent(password) + '"\\r\\n' + command + '\\r\\nQUIT\\r\\n');
  return text(socket).then((said) => said.split('\\r\\n')[1]);
};
if ((await ask('PING')) !== '+PONG') process.exit(1);
createServer(async ({ url }, response) => response.end(url === '/' ? await ask('INCR visits').catch(String) : 'ok'))
  .listen(Number(process.argv[2]), '127.0.0.1');
process.on('SIGTERM', () => process.exit(0));
`;

/** Fields of a binding that stand before its tables. */
async function prepend(fleet: Fleet, target: string, lines: string): Promise<void> {
  const file = join(fleet.directory, `bindings/${target}.toml`);
  await writeFile(file, `${lines}\n${await readFile(file, 'utf8')}`);
}

/** The target `cache`: a real Redis that keeps its data, and gives its password to `counter`. */
export async function addRedis(fleet: Fleet, port: number): Promise<void> {
  const root = join(fleet.work, 'cache-state');
  await mkdir(join(root, 'data'), { recursive: true });
  await addAttended(fleet, {
    target: 'cache',
    files: { 'start.sh': START, 'redis.conf': 'bind 127.0.0.1\nsave 3600 1\nset-proc-title no\n' },
    service: `path = "start.sh"
interpreter = "sh"
becomes = { path = "redis.conf", interpreter = "redis" }
args = ["{endpoint-port}", "{state-path:data}"]
required_environment = ["PASSWORD"]
protocol = "tcp"
routed = true`,
    health: `kind = "tcp"\n${HEALTH}`,
    recipe: `[state]
schema = "cache/1"
store = [{ id = "data", kind = "files", path = "data" }]
[[capability]]
name = "redis"
schema = "redis/7"
`,
    interpreter: { name: 'sh', path: '/bin/sh' },
    port,
    route: 'protocol = "tcp"',
    binding: `[interpreter.redis]
path = "${REDIS}"
[environment]
PASSWORD = { secret = "password" }
[state]
root = "${root}"
[[credential]]
capability = "redis"
secret = "password"
targets = ["counter"]
`,
  });
  await prepend(fleet, 'cache', 'capabilities = ["redis"]');
}

/** A target that needs Redis. With `external`, its binding names one at that port. */
export async function addCounter(fleet: Fleet, target: string, port: number, external?: number): Promise<void> {
  const outside = `[[external_capability]]
name = "redis"
schema = "redis/7"
endpoint = "127.0.0.1:${external}"
health = { kind = "tcp" }
secret = "password"
`;
  await addAttended(fleet, {
    target,
    files: { 'server.mjs': COUNTER },
    service: `path = "server.mjs"
interpreter = "node"
args = ["{endpoint-port}"]
required_environment = ["REDIS_URL"]
protocol = "http"
routed = true`,
    health: `kind = "http"\npath = "/health"\n${HEALTH}`,
    recipe: '[[dependency]]\nkind = "bootstrap"\ncapability = "redis"\nschema = "redis/7"\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[environment]
REDIS_URL = "redis://:{dependency-secret:redis}@{dependency-host:redis}:{dependency-port:redis}"
${external === undefined ? '' : outside}`,
  });
  if (external === undefined) await prepend(fleet, target, 'uses = ["redis"]');
}

/** A Redis that Idunn knows nothing of. Answers how to end it. */
export function startRedis(scope: Scope, port: number, password: string): () => Promise<void> {
  const child = spawn(REDIS, ['-'], { stdio: ['pipe', 'ignore', 'inherit'] });
  child.stdin.end(`bind 127.0.0.1\nport ${port}\nsave ""\nrequirepass "${password}"\n`);
  const exited = once(child, 'exit');
  const end = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
  };
  scope.after(end);
  return end;
}
