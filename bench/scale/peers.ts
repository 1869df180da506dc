import { readdirSync, readFileSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { withScope } from '../../proofs/lib/stage.ts';
import { asOperator, NO_NOMAD, NOMAD_SERVER, startNomad } from '../../tests/e2e/lib/nomad.ts';
import { bootServer, NO_SERVER, type Server, type ServerOptions } from '../../tests/e2e/lib/server.ts';
import { until } from '../../tests/e2e/lib/until.ts';
import { type Figure, timed } from '../lib/benchmark.ts';
import { at, idle, START, STATUS_OF_ALL, STATUS_OF_ONE } from './figures.ts';
import { usageOf } from './usage.ts';

/** Another manager of as many `sleep`, in a booted server of its own. Its texts are shell lines there. */
export interface Peer {
  readonly name: string;
  readonly lack: string | false;
  readonly mostServices: number;
  /** How long it is still busy once its services run. */
  readonly settleMs: number;
  readonly server: ServerOptions;
  /** The name of its processes in /proc. */
  readonly program: string;
  setUp(server: Server): Promise<void>;
  readonly version: string;
  add(from: number, to: number): string;
  readonly timings: Readonly<Record<string, string>>;
}

const UNIT = '[Service]\nExecStart=/usr/bin/sleep infinity\nRestart=always\n';
const JOB = {
  ID: 'sleeper-NUMBER',
  TaskGroups: [
    {
      Name: 'sleep',
      EphemeralDisk: { SizeMB: 10 },
      Tasks: [
        {
          Name: 'sleep',
          Driver: 'raw_exec',
          Config: { command: '/usr/bin/sleep', args: ['infinity'] },
          Resources: { CPU: 1, MemoryMB: 64 },
          LogConfig: { MaxFiles: 1, MaxFileSizeMB: 1 },
        },
      ],
    },
  ],
};

export const PEERS: readonly Peer[] = [
  {
    name: 'systemd',
    lack: NO_SERVER,
    mostServices: 1_000,
    settleMs: 1_000,
    server: { network: 'own' },
    program: 'systemd',
    setUp: (server) => writeFile(server.path('/etc/systemd/system/sleeper@.service'), UNIT),
    version: 'systemctl --version',
    add: (from, to) => `systemctl start $(seq -f sleeper@%g ${from} ${to})`,
    timings: {
      [STATUS_OF_ALL]: "systemctl list-units 'sleeper@*'",
      [STATUS_OF_ONE]: 'systemctl status sleeper@1',
      [START]: 'systemctl daemon-reexec; systemctl is-active sleeper@1',
    },
  },
  {
    name: 'Nomad',
    lack: NO_SERVER || NO_NOMAD,
    // Each service brings two processes of Nomad.
    mostServices: 100,
    // It watches a new job for 10 s before it calls the deployment healthy.
    settleMs: 15_000,
    server: NOMAD_SERVER,
    program: 'nomad',
    async setUp(server) {
      await startNomad(server);
      await writeFile(server.path('/etc/nomad/job.json'), JSON.stringify({ Job: JOB }));
    },
    version: 'nomad version',
    add: (from, to) =>
      `for n in $(seq ${from} ${to}); do sed s/NUMBER/$n/ job.json | nomad job run -detach -json -; done`,
    timings: { [STATUS_OF_ALL]: 'nomad job status', [STATUS_OF_ONE]: 'nomad job status sleeper-1' },
  },
];

/** The processes of the server with this name, as this machine numbers them. */
function processesOf(server: Server, name: string): number[] {
  const namespace = statSync(server.path('/proc/1/ns/pid')).ino;
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => {
      try {
        return (
          readFileSync(`/proc/${pid}/comm`, 'utf8') === `${name}\n` && statSync(`/proc/${pid}/ns/pid`).ino === namespace
        );
      } catch {
        return false;
      }
    });
}

export const measurePeer = (peer: Peer, sizes: readonly number[], spanMs: number, note: (text: string) => void) =>
  withScope(async (scope) => {
    const server = await bootServer(scope, { ...peer.server, idunn: false });
    await peer.setUp(server);
    const sh = (lines: string) => (peer.program === 'nomad' ? asOperator(server, lines) : server.sh(lines));
    const figures: Figure[] = [];
    let present = 0;
    for (const size of sizes.filter((one) => one <= peer.mostServices)) {
      note(`${peer.name} with ${size} services`);
      await sh(peer.add(present + 1, size));
      present = size;
      const running = () => pause(500).then(() => processesOf(server, 'sleep').length);
      await until(running, (count) => count === size);
      await pause(peer.settleMs);
      figures.push(...idle(size, peer.name, await usageOf(processesOf(server, peer.program), spanMs)));
      for (const [name, lines] of Object.entries(peer.timings)) {
        figures.push(at(size)(name, peer.name, await timed(name === START ? 3 : 5, () => sh(lines))));
      }
    }
    return { figures, version: /\d[\d.]+/.exec(await sh(peer.version))?.[0] ?? 'unknown' };
  });
