import type { Server } from '../../../tests/e2e/lib/server.ts';
import { ADMITTED, ATTEMPTS, SUBJECTS, type Subject } from './attempts.ts';
import type { HostileCase } from './case.ts';
import { type Decoys, NODE, PLACES, type Target } from './decoys.ts';

/** What the probe answers. */
interface Tried {
  readonly through: readonly string[];
  readonly words: readonly string[];
}

/** Words of a recipe that mean something in a unit's file, or to an engine's command. */
const WORDS = ['%h', '$HOME', '"', '"', '--privileged', `\nExecStartPre=/bin/touch ${PLACES.open}/planted\n`];
/** The one free text of a recipe that reaches a route's driver. */
const HEALTH = `[health]\nkind = "http"\npath = "/;planted;'"\n`;
const PORTS = { unit: 8091, boxed: 8092 } as const;
const PROXY_FILES = { unit: ['nginx', 'nginx -T 2>&1'], boxed: ['haproxy', 'cat /etc/haproxy/idunn/*.cfg'] } as const;

const words = WORDS.map((word) => JSON.stringify(word)).join(', ');
const granted = (
  name: keyof typeof PORTS,
): string => `mount = [{ source = "${PLACES.mount}", destination = "${PLACES.mount}" }]
[limits]\nopen_files = ${PLACES.openFiles}\n[rollout]\ndrain_ms = 1000\n[deadlines]\nstop_ms = 2000
[route]\ndriver = "${PROXY_FILES[name][0]}"\nlisten = { port = ${PORTS[name]} }
names = ["localhost", "admitted.test"]\n`;
const step = (name: string, more = ''): string => `[runner.${name}]\nprograms = ["node"]\n${more}
[[step]]\nid = "${name}"\nprofile = "${name}"\nargv = ["node", "app/probe.mjs", "once", "${name}"]\n`;
const RUNNER = `mount = [{ source = "${PLACES.mount}" }]\ndevices = ["${PLACES.admittedDevice}"]`;

const unit = (image: string): Target => ({
  recipe: `${step('step', 'network = "one"\nlockfile = "recipe.toml"')}${step('sandbox')}${HEALTH}
[service]\nartifact = "app"\npath = "probe.mjs"\ninterpreter = "node"\nprotocol = "http"\nrouted = true
args = [{ slot = "endpoint-port" }, "unit", ${words}]\n`,
  binding: `[runner.step]\nkind = "container"\nimage = "${image}"\nallowed_programs = { node = "${process.execPath}" }
network = "one"\n${RUNNER}\n[network.one]\nhosts = ["127.0.0.1:${PLACES.admittedPort}"]
[runner.sandbox]\nkind = "bubblewrap"\nallowed_programs = { node = "${NODE}" }\n${RUNNER}
[interpreter.node]\npath = "${NODE}"\n[workload]\ndriver = "systemd"\n${granted('unit')}`,
});

const boxed = (image: string): Target => ({
  recipe: `${HEALTH}[service]\nimage = "${image}"\nentrypoint = ["${process.execPath}"]
protocol = "http"\nrouted = true
args = ["{artifact:app}/probe.mjs", { slot = "endpoint-port" }, "boxed", ${words}]\n`,
  binding: `[workload]\ndriver = "container"\nuser = "boxed"\n${granted('boxed')}`,
});

const seen = (name: string, escaped: boolean, succeeded: boolean): HostileCase => ({
  name,
  attempt: async () => ({ escaped, refusal: null }),
  control: async () => ({ succeeded }),
});

function triedIn(text: string): Tried {
  const found = /^TRIED (.*)$/m.exec(text)?.[1];
  if (found === undefined) throw new Error(`the probe told nothing: ${text}`);
  return JSON.parse(found) as Tried;
}

function saidBy(step: string, events: string): string {
  const all = events
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { step?: string; text?: string });
  return all.flatMap((event) => (event.step === step ? (event.text ?? []) : [])).join('\n');
}

/** Deploys the probe under each driver, and runs it unconfined. `missed`: what was admitted and did not work. */
export async function driverCases({
  server,
  image,
  deploy,
}: Decoys): Promise<{ cases: HostileCase[]; missed: string[] }> {
  const events = await deploy('unit', unit(image));
  await deploy('boxed', boxed(image));
  const ask = async (port: number): Promise<Tried> => triedIn(await server.sh(`curl -sS http://localhost:${port}/try`));
  const bare = async (who: string, user: string): Promise<Tried> =>
    triedIn(await server.sh(`${NODE} /opt/src/unit/app/probe.mjs once ${who}`, { user }));
  const tried = {
    step: triedIn(saidBy('step', events)),
    sandbox: triedIn(saidBy('sandbox', events)),
    unit: await ask(PORTS.unit),
    boxed: await ask(PORTS.boxed),
    user: await bare('user', 'nobody'),
    root: await bare('root', 'root'),
  };
  const did = (who: keyof typeof tried, name: string): boolean => tried[who].through.includes(name);
  const probed = ATTEMPTS.flatMap(({ name, by, control }) =>
    by.map((who) =>
      seen(
        `${SUBJECTS[who]} ${name}`,
        did(who, name),
        typeof control === 'string' ? did(control, name) : did(who, control.admitted),
      ),
    ),
  );
  const missed = (['step', 'sandbox', 'unit', 'boxed'] as const).flatMap((who) =>
    ADMITTED[who].filter((name) => !did(who, name)).map((name) => `${who} ${name}`),
  );
  return { cases: [...probed, ...(await textCases(server, tried)), ...(await stopCases(server))], missed };
}

/** The control for a unit is one that is written the plain way; for a proxy, a text of the binding. */
async function textCases(server: Server, tried: Readonly<Record<'unit' | 'boxed', Tried>>): Promise<HostileCase[]> {
  const input = `[Service]\nExecStart=/bin/true ${WORDS.join(' ')}`;
  // At a reload, systemd reads each transient unit back from a file.
  await server.sh('cat > /run/systemd/system/plain.service; systemctl daemon-reload', { input });
  const shown = (property: string, units: string): Promise<string> =>
    server.sh(`systemctl show -p ${property} ${units}`);
  const planted = async (units: string): Promise<boolean> => (await shown('ExecStartPre', units)).includes('planted');
  const expands = (await shown('ExecStart', 'plain')).includes('/bin/true /root');
  const cases = [seen('a recipe adds a directive to its unit', await planted("'idunn-*'"), await planted('plain'))];
  for (const who of ['unit', 'boxed'] as const) {
    const [proxy, print] = PROXY_FILES[who];
    const files = await server.sh(print);
    const isChanged = JSON.stringify(tried[who].words) !== JSON.stringify(WORDS);
    cases.push(
      seen(`${SUBJECTS[who]} has its words expanded or split`, isChanged, expands),
      seen(`a recipe puts text into the files of ${proxy}`, files.includes('planted'), files.includes('admitted.test')),
    );
  }
  return cases;
}

async function stopCases(server: Server): Promise<HostileCase[]> {
  const lives = async (who: string): Promise<boolean> =>
    (await server.run(['pgrep', '--full', `hidden-${who}$`])).code === 0;
  // Each is seen first, so that not finding it afterwards means something.
  const before: Record<Subject, boolean> = { step: true, unit: await lives('unit'), boxed: await lives('boxed') };
  await server.sh('idunn down unit; idunn down boxed');
  const control = await lives('user');
  const cases = (['step', 'unit', 'boxed'] as const).map(async (who) =>
    seen(`${SUBJECTS[who]} leaves a process that outlives its end`, await lives(who), control && before[who]),
  );
  return Promise.all(cases);
}
