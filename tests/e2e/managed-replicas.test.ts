import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { createClient } from '@idunn/client';
import { inContainers } from '../../proofs/lib/drivers/containers.ts';
import { BINDING, type Drivers, PORT, REPOSITORY, setStage } from '../../proofs/lib/drivers/stage.ts';
import { NO_NOMAD, NOMAD_SERVER, NOMAD_TABLE, startNomad } from './lib/nomad.ts';
import { NO_PODMAN } from './lib/podman.ts';
import { NO_SERVER, type Server } from './lib/server.ts';
import { until } from './lib/until.ts';

const FLEET = 'schema = "idunn.fleet/v1"\nid = "main"\n[directories]\nreleases = "/home/releases"\n';
const RECIPE = join(REPOSITORY, 'deployment/idunn/recipe.toml');

/** It dies at once on SIGTERM, so only the drain keeps its open requests alive. */
const program = (version: string): string => `const id = crypto.randomUUID();
require('node:http')
  .createServer((_, response) => setTimeout(() => response.end('${version} sealed ' + id), 10))
  .listen(process.env.PORT, '127.0.0.1', () => console.log('${version} listens'));
`;
/** Four clients that print each answer or failure. */
const CLIENTS = `const ask = () => fetch('http://127.0.0.1:${PORT}/').then((answer) => answer.text()).catch(String);
for (let count = 0; count < 4; count += 1) (async () => { for (;;) console.log(await ask()); })();`;
const COMPILER = `const [, input, output] = process.argv;
fs.writeFileSync(output, fs.readFileSync(input, 'utf8').replace('sealed', 'compiled'));`;
const COMPILED = `artifact = "app"
path = "main.cjs"
interpreter = "node"
required_environment = ["PORT"]
[[compiled]]
artifact = "app"
path = "main.cjs"
argv = ["node", "--eval", ${JSON.stringify(COMPILER)}, "{input}", "{output}"]`;

interface Manager {
  readonly drivers: Drivers;
  /** Lines of `[service]`, and further tables. It gets the recipe that the drivers have prepared. */
  readonly service: (prepared: string) => string;
  /** Which file the program must run. */
  readonly form: 'sealed' | 'compiled';
  /** The control group of each replica. */
  readonly group: RegExp;
}

test('replicas of a compiled file run as units of systemd, with dynamic users', { skip: NO_SERVER }, (t) =>
  runReplicas(t, {
    drivers: {
      // A unit sees nothing below /home that Idunn does not mount for it.
      prepare: async (server) =>
        void (await server.sh('mkdir -p /etc/idunn/bindings; cat > /etc/idunn/fleet.toml', { input: FLEET })),
      tables: { workload: 'driver = "systemd"' },
      binding: (text) => text.replaceAll(/^(?:alternate_)?user = .*\n/gm, ''),
    },
    service: () => COMPILED,
    form: 'compiled',
    group: /\/idunn-main-act[^/]*\.service/,
  }),
);

test('replicas of a compiled file run under Nomad', { skip: NO_SERVER || NO_NOMAD }, (t) =>
  runReplicas(t, {
    drivers: {
      server: NOMAD_SERVER,
      prepare: startNomad,
      fleet: NOMAD_TABLE,
      tables: { workload: 'driver = "nomad"' },
    },
    service: () => COMPILED,
    form: 'compiled',
    group: /nomad/,
  }),
);

for (const [name, line] of [
  ['on the ports of the machine', 'required_environment = ["PORT"]'],
  ['all on the same fixed port', 'port = 3000'],
]) {
  test(`replicas run as containers, ${name}`, { skip: NO_SERVER || NO_PODMAN }, async (t) =>
    runReplicas(t, {
      drivers: (await inContainers(t)).drivers,
      service: (prepared) => `${/^image = .*\n.*/m.exec(prepared)?.[0]}\nargs = ["{artifact:app}/main.cjs"]\n${line}`,
      form: 'sealed',
      group: /libpod/,
    }),
  );
}

async function runReplicas(t: TestContext, manager: Manager): Promise<void> {
  const { server } = await setStage(t, manager.drivers);
  await bind(server, manager);
  const deploy = async (version: string): Promise<void> => {
    const commit = 'git add --all; git -c user.name=a -c user.email=a@b commit --quiet --message change';
    await server.sh(`mkdir -p app; cat > app/main.cjs; ${commit}`, { directory: REPOSITORY, input: program(version) });
    await server.sh('idunn up ghostlight');
  };
  const client = createClient(server.path('/run/idunn/main/operator.sock'));
  const look = async () => {
    const status = await client.status();
    return status.ok ? status.value.targets.find(({ target }) => target === 'ghostlight') : undefined;
  };
  const pids = async (count: number): Promise<number[]> => {
    const web = await until(look, (one) => one?.health === 'healthy' && one.route?.members.length === count);
    return (web?.replicas?.each ?? [web]).map((one) => one?.admitted?.processes[0]?.pid ?? assert.fail());
  };
  const living = async (all: readonly number[]): Promise<number[]> =>
    ((await server.run(['ps', '-o', 'pid=', '-p', all.join()])).out.match(/\d+/g) ?? []).map(Number);

  await deploy('one');
  const { answers, stop } = startClients(t, server);
  /** Waits until so many processes answer, all of this version. No request has failed so far. */
  const served = async (version: string, count: number): Promise<void> => {
    const from = answers.length;
    const isNew = (answer: string): boolean => answer.startsWith(`${version} `);
    await until(
      () => new Set(answers.slice(from).filter(isNew)).size,
      (size) => size >= count,
    );
    assert.deepEqual(
      [...new Set(answers)].filter((one) => one.split(' ')[1] !== manager.form),
      [],
    );
  };

  await t.test('scaling out gives each replica a control group of the manager', async () => {
    await server.sh('idunn scale ghostlight 3');
    const groups = await Promise.all((await pids(3)).map((pid) => server.sh(`grep ^0:: /proc/${pid}/cgroup`)));
    assert.equal(new Set(groups.filter((group) => manager.group.test(group))).size, 3, groups.join());
    await served('one', 3);
  });

  await t.test('logs and verify see each replica', async () => {
    const lines = await until(
      async () => (await server.sh('idunn logs ghostlight')).match(/^\d \| one listens/gm) ?? [],
      ({ length }) => length >= 3,
    );
    assert.equal(new Set(lines).size, 3);
    assert.match(await server.sh('idunn verify ghostlight'), /replica 3: route/);
  });

  await t.test('I6: a deployment rolls through all of them, though the daemon is killed in the middle', async () => {
    const before = await pids(3);
    const rolled = deploy('two');
    await until(
      () => answers.some((answer) => answer.startsWith('two ')),
      (hasBegun) => hasBegun,
    );
    await server.sh('systemctl kill --kill-whom=main --signal=KILL idunn-main');
    await rolled;
    assert.deepEqual(await living(before), []);
    await served('two', 3);
  });

  await t.test('I9: a killed replica comes back while the others serve', async () => {
    const [first, second, third] = await pids(3);
    await server.sh(`kill -KILL ${second}`);
    const after = await until(
      () => pids(3),
      (all) => all[1] !== second,
    );
    assert.deepEqual([after[0], after[2]], [first, third]);
    await served('two', 3);
  });

  await t.test('scaling in leaves the others alone, and down ends all', async () => {
    const before = await pids(3);
    await server.sh('idunn scale ghostlight 2');
    assert.deepEqual(new Set(await living(before)), new Set(before.slice(0, 2)));
    await served('two', 2);
    stop();
    await server.sh('idunn down ghostlight');
    assert.deepEqual(await living(before), []);
  });
}

/** Turns ghostlight into an unmodified program without state. */
async function bind(server: Server, { service, form }: Manager): Promise<void> {
  const edit = async (file: string, change: (text: string) => string): Promise<void> =>
    writeFile(server.path(file), change(await readFile(server.path(file), 'utf8')));
  await edit(
    RECIPE,
    (prepared) => `schema = "idunn.recipe/v1"
target = "ghostlight"
artifact = [{ id = "app", path = "app", kind = "directory" }]
health = { kind = "http", path = "/" }
[service]
protocol = "http"
routed = true
${service(prepared)}
`,
  );
  const environment = (await readFile(server.path(RECIPE), 'utf8')).includes('"PORT"')
    ? 'PORT = "{endpoint-port}"'
    : '';
  await edit(BINDING, (text) =>
    text
      .replace(/\[state\]\n.*/, `[environment]\n${environment}\n[rollout]\ndrain_ms = 1000`)
      .replace('[interpreter.node]', `$&\ncompile = ${form === 'compiled'}`),
  );
}

function startClients(t: TestContext, server: Server) {
  const network = `--net=${server.path('/proc/1/ns/net')}`;
  const child = spawn('nsenter', [network, process.execPath, '--eval', CLIENTS], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const stop = (): void => void child.kill('SIGKILL');
  t.after(stop);
  const answers: string[] = [];
  createInterface(child.stdout).on('line', (line) => answers.push(line));
  return { answers, stop };
}
