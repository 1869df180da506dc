import type { ChildProcess } from 'node:child_process';
import { appendFileSync, cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { MachineInvitation, TargetStatus } from '@idunn/client';
import { pipeNameOf } from '@idunn/kernel/ownership';
import { makeFleet, type Scope } from '../../../tests/e2e/lib/fleet.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { bundleForWindows } from './bundle.ts';
import { startWine, WINE_NATIVE, type Wine } from './wine.ts';

const COMMAND_MS = 90_000;

/** An unmodified program on a fixed port. Only one can hold its pipe, and it lingers after it has closed its port. */
const BEACON = `const [port, witness] = process.argv.slice(2);
const note = (what) => require('node:fs').appendFileSync(witness, what + '\\n');
const version = 'VERSION';
const said = JSON.stringify({ version, pid: process.pid });
const server = require('node:http').createServer((_, answer) => answer.end(said));
require('node:net').createServer().on('error', () => note('beside')).listen('\\\\\\\\.\\\\pipe\\\\beacon', () => {
  note('began ' + version);
  server.listen(Number(port), '127.0.0.1', () => console.log('beacon ' + version + ' grüßt'));
});
process.on('SIGINT', () => {
  server.close();
  setTimeout(() => process.exit(void note('ended ' + version)), 1500);
});
`;
/** Tries until the name is free, and never answers. It allows one instance, or Wine 8 would let the agent join it. */
const HOLDER = `const [, koffi, name] = process.argv;
const create = require(koffi).load('kernel32.dll')
  .func('intptr CreateNamedPipeW(str16, uint32, uint32, uint32, uint32, uint32, uint32, void *)');
let isHeld = false;
setInterval(() => {
  if (!isHeld && (isHeld = create(name, 3, 0, 1, 4096, 4096, 0, null) !== -1)) console.log('holds it');
}, 50);`;
const BEACON_RECIPE = `schema = "idunn.recipe/v1"
target = "beacon"

[[artifact]]
id = "app"
path = "beacon"
kind = "directory"

[service]
artifact = "app"
path = "beacon.cjs"
interpreter = "node"
args = [{ slot = "endpoint-port" }, 'C:\\witness.txt']
protocol = "http"

[health]
kind = "http"
path = "/"
`;

/** A daemon on Linux, and raven under Wine, enrolled by the commands of the manual. */
export async function ravenUnderWine(scope: Scope) {
  const fleet = await makeFleet(scope);
  const wine = await startWine(fleet.work);
  const log = join(fleet.work, 'agent.out');
  scope.after(async () => {
    await wine.end();
    if (!scope.passed && existsSync(log)) scope.diagnostic(readFileSync(log, 'utf8').slice(-4_000));
  });
  // Both ports lie outside the fleet's range for endpoints.
  const port = Number(new URL(fleet.url).port);
  const hubPort = port + 19;
  appendFileSync(join(fleet.directory, 'fleet.toml'), `\n[machines]\nlisten = "127.0.0.1:${hubPort}"\n`);

  const beacon = (version: string) => fleet.commit({ 'beacon/beacon.cjs': BEACON.replace('VERSION', version) });
  mkdirSync(join(fleet.repository, 'beacon'));
  await fleet.commit({ 'beacon.toml': BEACON_RECIPE });
  await beacon('one');
  await fleet.edit('deployment/idunn/recipe.toml', (text) => text.replace('routed = true\n', ''));
  // Node 22's cpSync crashes in this directory, whose name is not ASCII.
  await fleet.edit('build.mjs', (text) => text.replace(') cpSync(', ") await (await import('node:fs/promises')).cp("));
  await fleet.bind((text) => {
    const source = /^\[source\]\n(?:.+\n)+/m.exec(text)?.[0];
    const shared = `node = "raven"\n\n[interpreter.node]\npath = '${wine.node}'\n\n${source}`;
    writeFileSync(
      join(fleet.directory, 'bindings/beacon.toml'),
      `schema = "idunn.binding/v1"\ntarget = "beacon"\n${shared}recipe = "beacon.toml"

[endpoint]\nfrom_port = ${port}\nto_port = ${port}\n
[rollout]\nstrategy = "stop-then-start"\nreason = "its port is fixed"\n`,
    );
    return `schema = "idunn.binding/v1"\ntarget = "ghostlight"\ncapabilities = ["ghostlight.world"]\n${shared}
[runner.build]\nkind = "host-native"\nallowed_programs = { node = '${wine.node}' }\n
[state]\nroot = 'C:\\Idunn Grüße\\data\\world'\nbackup_schedule = false\n\n[endpoint]\n`;
  });
  await fleet.daemon();

  const asked = async (...words: string[]): Promise<string> => {
    // A command waits for a silent machine without a limit, and Wine's server has been seen to die.
    const late = { code: 1, out: '', err: `no answer within ${COMMAND_MS} ms` };
    const { code, out, err } = await Promise.race([fleet.idunn(...words), pause(COMMAND_MS, late, { ref: false })]);
    if (code !== 0) throw new Error(`idunn ${words.join(' ')}: ${out}${err}`);
    return out;
  };
  const folder = join(wine.driveC, 'idunn agent');
  await asked('machine', 'agent', folder);
  cpSync(WINE_NATIVE, join(folder, 'native'), { recursive: true });
  const grants = `targets = ["ghostlight", "beacon"]
directory = 'C:\\Idunn Grüße'
[programs]\nnode = '${wine.node}'\n`;
  writeFileSync(join(folder, 'agent.toml'), `schema = "idunn.agent/v1"\n${grants}`.replaceAll('\n', '\r\n'));
  const { url, code } = JSON.parse(await asked('machine', 'add', 'raven', '--json')) as MachineInvitation;
  const agent = [wine.node, wine.pathOf(folder)];
  const joined = await wine.run([...agent, 'join', url, '--code', code]);
  if (joined.code !== 0) throw new Error(`the agent did not join: ${joined.output}`);
  const world = join(wine.driveC, 'Idunn Grüße/data/world');
  mkdirSync(world, { recursive: true, mode: 0o700 });

  const machine = async () => {
    const answer = await fleet.client.machines();
    return answer.ok ? answer.value.machines[0] : undefined;
  };
  const becomes = (state: string) => until(machine, (one) => one?.state === state);
  return {
    fleet,
    wine,
    asked,
    /** The agent's folder as Linux reaches it, and the words that run it. */
    folder,
    agent,
    beacon,
    becomes,
    beaconUrl: fleet.url,
    witness: () => readFileSync(join(wine.driveC, 'witness.txt'), 'utf8').trim().split('\n'),
    /** Starts a program that keeps the name of one of the agent's pipes taken, until it is killed. */
    holdPipe: async (name: string): Promise<ChildProcess> => {
      const said = join(fleet.work, `${name}.out`);
      const pipe = pipeNameOf(`C:\\Idunn Grüße\\run/${name}`);
      const koffi = wine.pathOf(join(folder, 'native/node_modules/koffi'));
      const child = wine.spawn([wine.node, '--eval', HOLDER, koffi, pipe], { log: said });
      await until(
        () => readFileSync(said, 'utf8'),
        (text) => text.includes('holds it'),
      );
      return child;
    },
    agentLog: () => readFileSync(log, 'utf8'),
    startAgent: async (): Promise<ChildProcess> => {
      const child = wine.spawn([...agent, 'run'], { log });
      await becomes('attached');
      return child;
    },
    status: async (target: string): Promise<TargetStatus | undefined> => {
      const answer = await fleet.client.status(target);
      return answer.ok ? answer.value.targets[0] : undefined;
    },
  };
}

/** Runs the supervisor's tests under Wine. */
export async function supervisorSuite(wine: Wine) {
  const folder = join(wine.driveC, 'suite');
  await bundleForWindows(folder, ['supervisor']);
  cpSync(WINE_NATIVE, join(folder, 'native'), { recursive: true });
  const words = ['--test-reporter=tap', wine.pathOf(join(folder, 'supervisor.js'))];
  const { code, output } = await wine.run([wine.node, ...words]);
  const figure = (pattern: RegExp): number => Number(pattern.exec(output)?.[1] ?? Number.NaN);
  return { code, output, passed: figure(/^# pass (\d+)/m), deathSeenMs: figure(/death seen after (\d+)/) };
}
